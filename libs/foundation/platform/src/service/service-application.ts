import { limits } from '@das/contracts';
import { BusStrategy } from '@das/messaging';
import type { DynamicModule, INestApplicationContext } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import type { NestExpressApplication } from '@nestjs/platform-express';
import { createListenError, getBaseUrl } from './health.js';
import { NestLogger } from './nest-logger.js';
import type { ServiceContext, ServiceDefinition } from './service.js';
import { CommonSettings, contextTokens } from './settings.js';

/** A running Nest application. */
export interface ServiceApplication {
  readonly app: INestApplicationContext;
  readonly url: string | undefined;
}

class ServiceRoot {}
class ContextModule {}

/**
 * Creates the root module, which imports the module of the service. In all modules, Nest can then inject the members of the service
 * context.
 */
async function createRootModule(definition: ServiceDefinition, context: ServiceContext): Promise<DynamicModule> {
  const members = Object.keys(contextTokens) as (keyof typeof contextTokens)[];
  const provided: DynamicModule = {
    module: ContextModule,
    global: true,
    providers: [
      ...members.map((member) => ({ provide: contextTokens[member], useValue: context[member] })),
      CommonSettings,
    ],
    exports: [...Object.values(contextTokens), CommonSettings],
  };
  return {
    module: ServiceRoot,
    imports: [provided, ...(definition.extensions ?? []), await definition.getModule(context)],
  };
}

/**
 * Creates the application, which handles requests from the bus. If the definition has `http`, the application also handles HTTP requests.
 * If the application cannot start, it is closed.
 * @throws StartError if the port is in use; any error of a provider.
 */
export async function startApplication(
  definition: ServiceDefinition,
  context: ServiceContext,
): Promise<ServiceApplication> {
  const options = { logger: new NestLogger(context.log), abortOnError: false, bufferLogs: false } as const;
  const root = await createRootModule(definition, context);
  const strategy = new BusStrategy(context.bus, context.log);
  if (definition.getHttpAddress === undefined) {
    const app = await NestFactory.createMicroservice(root, { ...options, strategy });
    return closeOnFailure(app, async () => {
      await app.listen();
      return { app, url: undefined };
    });
  }
  const { host, port, scheme } = definition.getHttpAddress(context);
  const app = await NestFactory.create<NestExpressApplication>(root, { ...options, bodyParser: false });
  // Do not reveal the framework to clients.
  app.disable('x-powered-by');
  return closeOnFailure(app, async () => {
    if (definition.configureHttp) await definition.configureHttp(app, context);
    else app.useBodyParser('json', { limit: limits.specBytesMax + limits.codeBytesMax });
    app.connectMicroservice({ strategy }, { inheritAppConfig: true });
    await app.startAllMicroservices();
    await app.listen(port, host).catch((error: unknown) => {
      throw createListenError(error, host, port, 'DAS_REST_PORT');
    });
    return { app, url: getBaseUrl(app.getHttpServer(), host, scheme) };
  });
}

async function closeOnFailure<T>(app: INestApplicationContext, act: () => Promise<T>): Promise<T> {
  try {
    return await act();
  } catch (error) {
    await app.close().catch(() => undefined);
    throw error;
  }
}

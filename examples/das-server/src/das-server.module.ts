import { Module, type DynamicModule } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import type { NestExpressApplication } from '@nestjs/platform-express';
import { ErrorFilter } from './error.filter.js';
import { ExecutionsController } from './executions/executions.controller.js';
import { ExecutionsGateway } from './executions/executions.gateway.js';
import { ExecutionsService } from './executions/executions.service.js';
import { SERVER_SETTINGS, type ServerSettings } from './executions/settings.js';
import { PingController } from './ping.controller.js';

/** The longest query fits, even if JSON escapes each of its characters. */
const bodyBytesMax = 16 * 1024;
/** Each connection can run a search, and hold one message in memory. */
const connectionsMax = 128;

@Module({ controllers: [ExecutionsController, PingController], providers: [ExecutionsService, ExecutionsGateway] })
class DasServerModule {
  static register(settings: ServerSettings): DynamicModule {
    return { module: DasServerModule, providers: [{ provide: SERVER_SETTINGS, useValue: settings }] };
  }
}

/** Creates the application. Call `listen` to start it. */
export async function createServer(settings: ServerSettings): Promise<NestExpressApplication> {
  const app = await NestFactory.create<NestExpressApplication>(DasServerModule.register(settings), {
    bodyParser: false,
    forceCloseConnections: true,
    logger: ['error', 'warn'],
  });
  // A real server also ignores the Content-Type, so `curl -d` needs no header.
  app.useBodyParser('json', { type: () => true, limit: bodyBytesMax });
  app.useGlobalFilters(new ErrorFilter());
  app.disable('x-powered-by');
  app.disable('etag');
  app.getHttpServer().maxConnections = connectionsMax;
  return app;
}

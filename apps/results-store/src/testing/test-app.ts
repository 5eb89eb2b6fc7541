import type { Operation } from '@das/contracts';
import type { Cancel, Clock } from '@das/kernel';
import { BusStrategy, type CallContext, type ServiceBus } from '@das/messaging';
import { BUS, CLOCK, CommonSettings, ENVIRONMENT, type Env, LOGGER, SystemClock } from '@das/platform';
import type { DynamicModule } from '@nestjs/common';
import { Test, type TestingModuleBuilder } from '@nestjs/testing';
import { AdmissionService } from '../admission/admission.service.js';
import { StoreSettings } from '../config.js';
import { connectDatabase } from '../database/connect.js';
import { CONNECTION } from '../database/database.module.js';
import { PageServerService } from '../objects/page-server.service.js';
import { ResultsStoreModule } from '../results-store.module.js';
import { RetentionTimerService } from '../retention/retention-timer.service.js';

/** These tests do not repeat a request as the clients of a store do, so a stall must not end the wait for a connection. */
export const connectPatiently: typeof connectDatabase = async (...settings) => {
  const connected = await connectDatabase(...settings);
  connected.pool.options.connectionTimeoutMillis = 30_000;
  return connected;
};

type Handler = (request: unknown, call: Pick<CallContext, 'from' | 'raw'>) => Promise<unknown>;

interface TestAppOptions {
  readonly clock?: Clock;
  /** Replaces members of the bus. */
  readonly bus?: Partial<ServiceBus>;
  /** Replaces providers. */
  readonly override?: (builder: TestingModuleBuilder) => unknown;
}

const node = 'store';
const ignore = (): void => undefined;
const log = { debug: ignore, info: ignore, warn: ignore, error: ignore };

class ContextModule {}

/** Provides what `startService` gives to every service. */
function createContext(env: Env, clock: Clock, bus: ServiceBus): DynamicModule {
  const providers = [
    CommonSettings,
    { provide: BUS, useValue: bus },
    { provide: CLOCK, useValue: clock },
    { provide: ENVIRONMENT, useValue: env },
    { provide: LOGGER, useValue: log },
  ];
  return { module: ContextModule, global: true, providers, exports: providers };
}

/** Compiles the modules of the service without their background tasks. */
function compileModules(env: Env, context: DynamicModule, override: TestAppOptions['override']) {
  const builder = Test.createTestingModule({ imports: [context, ResultsStoreModule.register(env)] });
  builder
    .overrideProvider(CONNECTION)
    .useFactory({ factory: connectPatiently, inject: [StoreSettings, CLOCK, LOGGER] });
  for (const task of [AdmissionService, PageServerService, RetentionTimerService])
    builder.overrideProvider(task).useValue({});
  override?.(builder);
  return builder.compile();
}

/** Starts the Nest application without a broker. `handlers` has the functions that it gives to the bus. @internal */
export async function startTestApp(settings: Env, { clock = new SystemClock(), ...options }: TestAppOptions = {}) {
  const env = { DAS_NODE: node, ...settings };
  const handlers = new Map<Operation<unknown, unknown>, Handler>();
  const handle = async (operation: Operation<unknown, unknown>, handler: Handler): Promise<Cancel> => {
    handlers.set(operation, handler);
    return ignore;
  };
  const bus = { node, handle, publish: ignore, ...options.bus } as ServiceBus;
  const modules = await compileModules(env, createContext(env, clock, bus), options.override);
  const app = modules.createNestMicroservice({ strategy: new BusStrategy(bus, log) });
  await app.listen();

  /** Sends a request through the interceptor and the controller of its operation. */
  async function request<Request, Reply>(
    operation: Operation<Request, Reply>,
    body: Request,
    raw: Uint8Array = new Uint8Array(),
    from: string = node,
  ): Promise<Reply> {
    const handler = handlers.get(operation);
    if (handler === undefined) throw new Error(`no controller handles ${operation.name}`);
    return (await handler(body, { from, raw })) as Reply;
  }
  return { app, handlers, request };
}

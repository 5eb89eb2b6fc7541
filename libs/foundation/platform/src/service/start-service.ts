import { defineHealth, defineRecentLog } from '@das/contracts';
import type { Clock } from '@das/kernel';
import {
  InProcessBus,
  LocalHandlers,
  NatsMessageBus,
  type EventLog,
  type MessageBus,
  StoreEventLog,
  TypedServiceBus,
  createPriorityBus,
} from '@das/messaging';
import { ModulesContainer } from '@nestjs/core';
import { AttributesPublisher } from './attributes.js';
import { SystemClock } from '../clock.js';
import { type CommonConfig, loadCommonConfig } from '../common-config.js';
import type { Env } from '../config.js';
import { CredentialFile, checkCredential, getCredentialPath, watchExpiry } from '../credentials/credential-file.js';
import { connectToNats, watchBrokers, watchRefusals } from './connect.js';
import { connectToMqtt } from './connect-mqtt.js';
import { checkHealth, listenForHealth } from './health.js';
import { InstanceReporter } from './instance-reporter.js';
import { createId } from '../ids.js';
import { type Logger, createLogger } from '../logging.js';
import {
  FINISH_WORK,
  type FinishWork,
  READINESS,
  type Readiness,
  type RunningService,
  type ServiceContext,
  type ServiceDefinition,
} from './service.js';
import { type ServiceApplication, startApplication } from './service-application.js';
import { type CredentialError, StartError } from '../start-error.js';
import { isExported, startTracing, type Tracing } from '../telemetry/exporters.js';
import { RecentLog } from './recent-log.js';
import { WarningPublisher } from './warning-publisher.js';

/**
 * Replacements for NATS, the clock and the log, for tests and for programs that embed a service. The service closes the bus and the event
 * log when it stops.
 */
export interface StartOptions {
  readonly transport?: { readonly bus: MessageBus; readonly events?: EventLog };
  readonly clock?: Clock;
  readonly log?: Logger;
  /** Whether the caller also starts the membership service of this node. Otherwise, the service finds out whether one runs. */
  readonly hasMembership?: boolean;
  /** Called if the credential of the running service has expired or was revoked. The service cannot work again. */
  readonly onRefused?: ((error: CredentialError) => void) | undefined;
  /** Receives the addresses of a NATS cluster at the start, and whenever they may have changed. */
  readonly onBrokers?: (addresses: readonly string[]) => void;
}

/** Releases the resources of a service, beginning with the newest one. If one step fails, the other steps still run. */
class Closers {
  readonly #steps: (() => unknown)[] = [];
  #closing: Promise<void> | undefined;

  constructor(private readonly log: Logger) {}

  add(step: () => unknown): void {
    this.#steps.push(step);
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    for (const step of this.#steps.reverse()) {
      try {
        await step();
      } catch (error) {
        this.log.warn({ err: error }, 'a shutdown step failed; the shutdown continues');
      }
    }
  }
}

/**
 * Starts one service: connects to the bus, creates the Nest application and reports its health. The settings come only
 * from `env`.
 * @throws ConfigError if a setting is invalid; StartError if the broker is unreachable, or if a port or the name of the node is in use; any error
 * of the service. Everything that was opened is then closed again.
 */
export async function startService(
  definition: ServiceDefinition,
  env: Env,
  options: StartOptions = {},
): Promise<RunningService> {
  const config = loadCommonConfig(env);
  const identity = { node: config.DAS_NODE, service: definition.name };
  const clock = options.clock ?? new SystemClock();
  const publisher = new WarningPublisher(identity, clock);
  const recent = new RecentLog(definition.name, clock);
  // Load the module only if logs are exported, because loading it takes time and memory.
  const exported = isExported(env, 'logs')
    ? (await import('../telemetry/log-exporter.js')).startLogExport(identity)
    : undefined;
  const log =
    options.log ??
    createLogger({
      ...identity,
      level: config.DAS_LOG_LEVEL,
      onWarning: (level, text) => publisher.pass(level, text),
      onLine: (...line) => {
        recent.add(...line);
        exported?.write(...line);
      },
    });
  const tracing = await startTracing(identity, env, config.DAS_TRACE_DETAILS === 'true');
  const closers = new Closers(log);
  closers.add(() => exported?.close());
  closers.add(() => tracing.shutdown());
  try {
    return await tracing.run(() =>
      start({ definition, env, config, clock, log, tracing, closers, publisher, recent, options }),
    );
  } catch (error) {
    await closers.close();
    throw error;
  }
}

interface StartContext {
  readonly definition: ServiceDefinition;
  readonly env: Env;
  readonly config: CommonConfig;
  readonly clock: Clock;
  readonly log: Logger;
  readonly tracing: Tracing;
  readonly closers: Closers;
  readonly publisher: WarningPublisher;
  readonly recent: RecentLog;
  readonly options: StartOptions;
}

async function start(input: StartContext): Promise<RunningService> {
  const { definition, config, clock, log, closers, publisher } = input;
  const startedAt = clock.now();
  const { context, attributes } = await createContext(input);
  await checkNameIsFree(context);
  publisher.bus = context.bus;
  context.bus.onConnection((up) =>
    log.info({ up }, up ? 'reconnected to the message bus' : 'lost the connection to the message bus; reconnecting'),
  );
  const { app, url } = await startApplication(definition, context);
  closers.add(() => app.close());
  const readiness = findProvider<Readiness>(app, READINESS);
  const readHealth = () => checkHealth(context.bus, readiness);
  await context.bus.handle(defineHealth(definition.name), async () => {
    const { ready, reasons } = await readHealth();
    return { service: definition.name, ready, reasons: [...reasons], pid: process.pid, startedAt };
  });
  await context.bus.handle(defineRecentLog(definition.name), () => Promise.resolve({ lines: input.recent.lines }));
  if (config.DAS_HEALTH_PORT !== undefined) {
    const listener = await listenForHealth(config.DAS_BIND, config.DAS_HEALTH_PORT, readHealth);
    closers.add(() => listener.close());
    log.info({ url: listener.url }, 'health server started');
  }
  closers.add(attributes.repeatForMembership());
  closers.add(attributes.start());
  if (input.options.hasMembership !== true) {
    const reporter = new InstanceReporter(context, () => attributes.facts);
    reporter.start();
    closers.add(() => reporter.stop());
  }
  log.info(url === undefined ? {} : { url }, `${definition.name} is up`);
  const finishWork = findProvider<FinishWork>(app, FINISH_WORK);
  return { name: definition.name, url, finishWork, close: () => closers.close() };
}

/**
 * Time for a running service with the same node name to reply (ms). If no such service exists, NATS reports that at once. Only the open
 * connection of a machine that has crashed causes this delay.
 */
const namesakeReplyMs = 1_000;

/**
 * Checks that this service does not run yet under the name of this node. Two such nodes would take each other's work and leadership.
 * @throws StartError.
 */
async function checkNameIsFree({ bus, node, service }: ServiceContext): Promise<void> {
  const options = { node, tryMs: namesakeReplyMs, once: true };
  const reply = await bus.request(defineHealth(service), {}, options).catch(() => undefined);
  if (reply !== undefined)
    throw new StartError(`the cluster already has a node with the name ${node}`, {
      hint: 'stop that node, or choose another name with `das join --name`',
    });
}

async function createContext(
  input: StartContext,
): Promise<{ context: ServiceContext; attributes: AttributesPublisher }> {
  const { definition, env, config, clock, log, tracing, closers, options } = input;
  const credential = new CredentialFile(getCredentialPath(config));
  closers.add(() => credential.close());
  checkCredential(credential, config.DAS_NODE, clock.now());
  if (options.onRefused) closers.add(watchExpiry(credential, clock, options.onRefused));
  const bus = options.transport?.bus ?? (await connectToBus(input, credential));
  const identity = { node: config.DAS_NODE, service: definition.name };
  const typed = new TypedServiceBus(bus, { ...identity, role: credential.current?.role }, clock, createId, {
    log,
    tracer: tracing.tracer,
  });
  closers.add(() => typed.close());
  const events = options.transport?.events ?? new StoreEventLog(typed, clock, createId);
  closers.add(() => events.close());
  const attributes = new AttributesPublisher(typed, clock);
  const describe: ServiceContext['describe'] = (facts) => attributes.describe(facts);
  return { context: { ...identity, clock, bus: typed, events, log, credential, createId, describe, env }, attributes };
}

async function connectToBus(
  { definition, config, clock, log, closers, options }: StartContext,
  credential: CredentialFile,
) {
  const { DAS_MQTT_URL } = config;
  const connect = async (purpose: string): Promise<MessageBus> => {
    const name = `${config.DAS_NODE}/${purpose}`;
    const opened = await (DAS_MQTT_URL === undefined
      ? connectToNats(config, name, clock, log, credential)
      : connectToMqtt({ ...config, DAS_MQTT_URL }, name, clock, log, credential.current?.busToken));
    closers.add(() => opened.close());
    return opened;
  };
  const bus = await connect(definition.name);
  if (options.onRefused && credential.current && bus instanceof NatsMessageBus)
    void watchRefusals(bus, config.DAS_NATS_URL, credential, options.onRefused);
  if (options.onBrokers && bus instanceof NatsMessageBus) void watchBrokers(bus, options.onBrokers);
  const { urgent } = definition;
  const remote = urgent
    ? createPriorityBus(bus, await connect(`${definition.name}-urgent`), urgent, config.DAS_NODE)
    : bus;
  return new InProcessBus(remote, getLocalHandlers(DAS_MQTT_URL ?? config.DAS_NATS_URL), clock);
}

/**
 * The request handlers in this process, by the URL of their broker. Tests run several clusters in one process, each with its own
 * server.
 */
const handlersByServer = new Map<string, LocalHandlers>();

function getLocalHandlers(url: string): LocalHandlers {
  return handlersByServer.getOrInsertComputed(url, () => new LocalHandlers());
}

/**
 * Returns the value of an optional provider, or undefined if no module has it. Does not use `app.get`, because that function logs an
 * error if there is no provider.
 */
function findProvider<T>(app: ServiceApplication['app'], token: symbol): T | undefined {
  for (const module of app.get(ModulesContainer).values()) {
    const provider = module.providers.get(token);
    if (provider !== undefined) return provider.instance as T;
  }
  return undefined;
}

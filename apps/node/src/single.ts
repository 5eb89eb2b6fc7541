import {
  type Env,
  type RunningService,
  type ServiceName,
  type StartOptions,
  ConfigError,
  CredentialError,
  describeStartFailure,
  startService,
} from '@das/platform';
import { loadService } from './composition.js';
import { type RunningNode, notifySupervisor } from './control.js';

interface NodeOptions {
  /** All services of the node in the order of their start, including those in other processes. */
  readonly services: readonly ServiceName[];
  readonly database: Promise<void> | undefined;
  readonly onRefused: (error: CredentialError) => void;
}

/**
 * Starts the services in this process, one after the other. If a service cannot start, closes the services that have already started.
 * `database` resolves when a Postgres that is still starting runs. In the meantime, the services load and the executor starts.
 * No other service waits for that executor.
 * @throws ConfigError if a setting is invalid; Error with the name of the service and the reason if a service cannot start.
 */
export async function startInProcess(
  names: readonly ServiceName[],
  env: Env,
  { services, database, onRefused }: NodeOptions,
): Promise<RunningNode> {
  const options = { onRefused, onBrokers, hasMembership: services.includes('membership') };
  // The services of a node cannot share a health port. The last one gets it: the job-splitter, or on a worker the executor.
  const start = (name: ServiceName) =>
    startNamed(name, name === services.at(-1) ? env : { ...env, DAS_HEALTH_PORT: undefined }, options);
  // The executor mostly waits for the test of its sandbox. In a running cluster it must not start early, because it would get work at once.
  const executor = database && names.includes('executor') ? start('executor') : undefined;
  const early = executor?.catch(() => undefined);
  const running: RunningService[] = [];
  try {
    if (database) await Promise.allSettled(names.map(loadService)).then(() => database);
    for (const name of names) if (name !== 'executor' || !executor) running.push(await start(name));
    if (executor) running.splice(names.indexOf('executor'), 0, await executor);
  } catch (thrown) {
    const started = await early;
    if (started) running.push(started);
    await closeAll(running).catch(() => undefined);
    throw thrown;
  }
  return {
    rest: running.find((service) => service.name === 'job-splitter')?.url,
    finishWork: async (interrupt) => void (await Promise.all(running.map(async (one) => one.finishWork?.(interrupt)))),
    stop: () => closeAll(running),
  };
}

const onBrokers = (addresses: readonly string[]): void => void notifySupervisor({ kind: 'brokers', addresses });

async function startNamed(name: ServiceName, env: Env, options: StartOptions): Promise<RunningService> {
  try {
    return await startService(await loadService(name), env, options);
  } catch (thrown) {
    throw thrown instanceof ConfigError || thrown instanceof CredentialError
      ? thrown
      : new Error(describeStartFailure(name, thrown), { cause: thrown });
  }
}

/** Closes the services, the last one first. If one fails, the others are still closed. */
async function closeAll(running: RunningService[]): Promise<void> {
  try {
    await running.pop()?.close();
  } finally {
    if (running.length > 0) await closeAll(running);
  }
}

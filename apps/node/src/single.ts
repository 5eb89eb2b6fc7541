import {
  type Env,
  type RunningService,
  type ServiceName,
  ConfigError,
  CredentialError,
  describeStartFailure,
  startService,
} from '@das/platform';
import { loadService } from './composition.js';
import { type RunningNode, notifySupervisor } from './control.js';

/**
 * Starts the services in this process, one after the other. If a service cannot start, closes the services that have already started.
 * `database` resolves when a Postgres that is still starting runs. In the meantime, the services load and the executor starts.
 * No other service waits for that executor.
 * @throws ConfigError if a setting is invalid; Error with the name of the service and the reason if a service cannot start.
 */
export async function startInProcess(
  names: readonly ServiceName[],
  env: Env,
  database?: Promise<void>,
  onRefused?: (error: CredentialError) => void,
): Promise<RunningNode> {
  // The services of one process cannot share a health port. The API reports the health of the node, and on a worker the executor does.
  const isWorker = names.length > 1 && !names.includes('job-splitter');
  const start = (name: ServiceName) =>
    startNamed(name, isWorker && name === 'executor' ? env : { ...env, DAS_HEALTH_PORT: undefined }, onRefused);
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
  return { rest: running.find((service) => service.name === 'job-splitter')?.url, stop: () => closeAll(running) };
}

const onBrokers = (addresses: readonly string[]): void => void notifySupervisor({ kind: 'brokers', addresses });

async function startNamed(
  name: ServiceName,
  env: Env,
  onRefused?: (error: CredentialError) => void,
): Promise<RunningService> {
  try {
    return await startService(await loadService(name), env, { onRefused, onBrokers });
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

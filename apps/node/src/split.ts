import { join } from 'node:path';
import type { Clock } from '@das/kernel';
import type { CredentialError, Env, ServiceName } from '@das/platform';
import type { RunningNode } from './control.js';
import { ServiceProcess } from './service-process.js';

export interface SplitOptions {
  readonly node: string;
  readonly home: string;
  readonly clock: Clock;
  readonly note: (message: string) => void;
  readonly onRefused: (error: CredentialError) => void;
}

/**
 * Starts one process per service, all at the same time. The file `<home>/pids/<node>-<service>.pid` contains the process ID.
 * @throws Error with the reason of the first service that failed. All other services are stopped.
 */
export async function startSplit(
  names: readonly ServiceName[],
  env: Env,
  { node, home, clock, note, onRefused }: SplitOptions,
): Promise<RunningNode> {
  // Each process runs the same program as this one. An argument determines which service it runs.
  const program = process.argv[1] ?? '';
  const services = names.map((name) => {
    const pidFile = join(home, 'pids', `${node}-${name}.pid`);
    return new ServiceProcess({ name, program, env, pidFile, clock, note, onRefused });
  });
  const stop = async (): Promise<void> => {
    for (const service of [...services].reverse()) await service.stop();
  };
  try {
    await Promise.all(services.map((service) => service.start()));
  } catch (thrown) {
    await Promise.all(services.map((service) => service.stop()));
    throw thrown;
  }
  const find = (name: ServiceName) => services.find((service) => service.name === name);
  return { rest: find('job-splitter')?.rest, finishWork: async (interrupt) => find('executor')?.stop(interrupt), stop };
}

import { stat } from 'node:fs/promises';
import type { JobSpec } from '@das/contracts';

/**
 * Returns the key of a job's shared workers on this node, or undefined if the job shares none. A worker keeps the folders that it got at its
 * start, even if their paths lead elsewhere by now, for example after `mv` or with a new target of a link. So the key names the folders
 * themselves.
 */
export async function findWorkerKey({ job, workerKey, options }: JobSpec): Promise<string | undefined> {
  if (workerKey === undefined) return undefined;
  const { read = [], write = [], venv = [] } = options;
  const identify = (path: string): Promise<string> =>
    stat(path, { bigint: true }).then(
      ({ dev, ino }) => `${dev}:${ino}`,
      // The start of the worker creates the folder, or reports that it is missing. No other job can know which folder that worker has.
      () => job,
    );
  return [workerKey, ...(await Promise.all([read, write, venv].flat().map(identify)))].join('/');
}

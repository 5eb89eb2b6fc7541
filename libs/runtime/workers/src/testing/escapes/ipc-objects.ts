import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

const run = promisify(execFile);

/** System V IPC objects of this machine that every user can access. */
export interface IpcObjects {
  /** The IDs of a shared memory segment, a semaphore set and a message queue. */
  readonly ids: readonly number[];
  remove(): Promise<void>;
}

/** For each kind of object: the options with which `ipcmk` creates it, and the option with which `ipcrm` removes it. */
const kinds = [
  { create: ['-M', '4096'], remove: '-m' },
  { create: ['-S', '1'], remove: '-s' },
  { create: ['-Q'], remove: '-q' },
];

export async function createIpcObjects(): Promise<IpcObjects> {
  const ids: number[] = [];
  for (const { create } of kinds) {
    const { stdout } = await run('ipcmk', ['-p', '0666', ...create]);
    ids.push(Number(/\d+/.exec(stdout)?.[0]));
  }
  const removals = kinds.flatMap(({ remove }, kind) => [remove, String(ids[kind])]);
  return { ids, remove: async () => void (await run('ipcrm', removals)) };
}

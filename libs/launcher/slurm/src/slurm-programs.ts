import { execFile } from 'node:child_process';
import type { Env } from '@das/platform/basics';
import { type QueuedJob, parseQueue, queueArguments, toSlurmEnvironment } from './core/slurm.js';

/** Slurm itself gives up sooner if its controller does not reply (ms). */
const timeoutMs = 25_000;

/** Runs a program of Slurm, and returns its standard output. @throws Error with its reason. */
export function runSlurm(program: string, words: readonly string[], env: Env, input = ''): Promise<string> {
  return new Promise((resolve, reject) => {
    // The supervisor can outlive the folder in which it was started.
    const options = { env: toSlurmEnvironment(env), cwd: '/', timeout: timeoutMs };
    const child = execFile(program, words, options, (error, stdout, stderr) => {
      if (error === null) return resolve(stdout);
      const cause = error.code === 'ENOENT' ? 'is not on the PATH' : error.killed ? 'did not reply' : 'has failed';
      reject(new Error(stderr.trim().replaceAll('\n', '; ').slice(0, 300) || `${program} ${cause}`));
    });
    // A program that exits without reading reports its own reason.
    child.stdin?.on('error', () => undefined).end(input);
  });
}

/** Returns the unfinished jobs that `filter` selects. @throws Error. */
export const readQueue = async (filter: readonly string[], env: Env): Promise<QueuedJob[]> =>
  parseQueue(await runSlurm('squeue', [...queueArguments, ...filter], env));

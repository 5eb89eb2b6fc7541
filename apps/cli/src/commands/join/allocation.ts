import { chmod, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { getErrorMessage } from '@das/kernel';
import { countCores, createUuid } from '@das/platform/basics';
import { readQueue, readSlurmJob, toSlurmSettings } from '@das/slurm';
import type { Context } from '../../context.js';
import { UsageError, planLifetime } from '../../core/parse.js';
import type { StartOptions } from '../up/up-options.js';

/**
 * Runs `work` with a home and a name of its own if Slurm has started the command, because its tasks share the usual home. DAS_HOME is
 * ignored, because `sbatch` copies it from the login machine. The suffix of the name distinguishes the steps and restarts of a job.
 */
export async function withAllocationHome(
  context: Context<StartOptions>,
  work: (context: Context<StartOptions>) => Promise<void>,
): Promise<void> {
  const { options, io } = context;
  const job = readSlurmJob(io.env);
  if (job !== undefined && options.server)
    throw new UsageError('an allocation of Slurm ends, so it cannot be a server machine', { hint: 'omit --server' });
  if (job === undefined || options.home !== undefined || options.detach === true) return work(context);
  const name = `slurm-${job}-${Number(io.env['SLURM_PROCID']) || 0}-${createUuid().slice(0, 4)}`;
  const home = await mkdtemp(join(io.env['SLURM_TMPDIR'] || tmpdir(), `das-${name}-`));
  // The workers of root run as other users.
  if (process.getuid?.() === 0) await chmod(home, 0o711);
  // An early signal waits for the first listener. Otherwise the process would exit, and leave the home.
  let isInterrupted = false;
  const close = io.onInterrupt(() => (isInterrupted = true));
  const onInterrupt = (listener: () => void) => (isInterrupted && listener(), io.onInterrupt(listener));
  try {
    await work({ ...context, io: { ...io, onInterrupt }, options: { name, ...options, home } });
  } finally {
    await rm(home, { recursive: true, force: true }).finally(close);
  }
}

/** The end of a node, and the settings that belong only to this start. */
export interface NodeLifetimePlan {
  readonly isAllocated: boolean;
  readonly env: Readonly<Record<string, string>>;
  /** Time at which the supervisor stops the node, although parts still run (ms since 1970). */
  readonly stopAt: number | undefined;
}

/** Returns how long the node stays. In an allocation, the default time limit is the one of Slurm. @throws UsageError. */
export async function planNodeLifetime(context: Context<StartOptions>): Promise<NodeLifetimePlan> {
  const { options, io, clock } = context;
  const job = readSlurmJob(io.env);
  const now = clock.now();
  const leftMs = job === undefined || options.timeLimit !== undefined ? undefined : await readTimeLeft(context, job);
  // A failed call of `squeue` must not waste an allocation for which the user has waited.
  const drainTime = job !== undefined && (options.timeLimit ?? leftMs) === undefined ? undefined : options.drainTime;
  const { idleMs, drainAfterMs, stopAfterMs } = planLifetime({ ...options, drainTime }, leftMs);
  const env = {
    ...(job !== undefined && toSlurmSettings(job, io.env, countCores())),
    ...(idleMs !== undefined && { DAS_IDLE_EXIT_MS: String(idleMs) }),
    ...(drainAfterMs !== undefined && { DAS_DRAIN_AT_MS: String(now + drainAfterMs) }),
  };
  return { isAllocated: job !== undefined, env, stopAt: stopAfterMs === undefined ? undefined : now + stopAfterMs };
}

/** Slurm exports the end of a job only since version 23.02. */
async function readTimeLeft({ io, clock, warn }: Context, job: string): Promise<number | undefined> {
  const endMs = 1_000 * Number(io.env['SLURM_JOB_END_TIME']);
  if (endMs > clock.now()) return endMs - clock.now();
  try {
    return (await readQueue([`--jobs=${job}`], io.env)).find((one) => one.job === job)?.leftMs;
  } catch (thrown) {
    warn(`the end of the allocation is unknown, so the node cannot drain before it: ${getErrorMessage(thrown)}`);
    return undefined;
  }
}

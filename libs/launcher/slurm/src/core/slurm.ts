import { temporaryLabel } from '@das/contracts';
import { UsageError, formatShellWords } from '@das/kernel';

/* The texts that are exchanged with Slurm. */

type Env = Readonly<Record<string, string | undefined>>;

/** Returns the ID of the job of Slurm that runs this process. The shell of `salloc` has a job, but does not run on its nodes. */
export const readSlurmJob = (env: Env): string | undefined =>
  env['SLURMD_NODENAME'] ? /^\d{1,12}$/.exec(env['SLURM_JOB_ID'] ?? '')?.[0] : undefined;

/** Returns the value of the label `temporary` for the nodes of a job. */
export const toSlurmLabel = (job: string): string => `slurm-${job}`;

/** Memory of an allocation that is left for the node itself (MiB). */
const nodeMemoryMb = 300;

/** Returns the settings of a node in an allocation. Not every site enforces its cores, or shows its memory to a process. */
export function toSlurmSettings(job: string, env: Env, cores: number): Record<string, string> {
  const cpus = Math.min(cores, Number(env['SLURM_CPUS_PER_TASK'] ?? env['SLURM_CPUS_ON_NODE']) || cores);
  const mb = Number(env['SLURM_MEM_PER_NODE']) || cpus * Number(env['SLURM_MEM_PER_CPU']);
  const memory = env['DAS_MEMORY_MB'] || (mb > 0 && String(Math.ceil(Math.max(mb - nodeMemoryMb, mb / 2, 64))));
  return {
    // `sbatch` copies the 0 of a login machine.
    DAS_SLOTS: env['DAS_SLOTS']?.replace(/^0$/, '') || String(cpus),
    ...(memory && { DAS_MEMORY_MB: memory }),
    DAS_LABELS: `${env['DAS_LABELS'] ?? ''},${temporaryLabel}=${toSlurmLabel(job)}`,
    DAS_STOP_SIGNAL: 'all',
  };
}

/** A line of `squeue`. */
export interface QueuedJob {
  readonly job: string;
  readonly isPending: boolean;
  /** Undefined if the job has no time limit. */
  readonly leftMs: number | undefined;
  /** Why the job is pending, or its machines. */
  readonly detail: string;
}

/** The arguments of `squeue` for {@link parseQueue}. */
export const queueArguments = ['--all', '--noheader', '--format=%A|%T|%L|%R'];

/** Parses the output of `squeue`, and skips all other lines. */
export const parseQueue = (text: string): QueuedJob[] =>
  Array.from(text.matchAll(/^(\d+)\|(\w+)\|([^|]*)\|(.*)$/gm), ([, job, state, left, detail]) => ({
    job: job!,
    isPending: state === 'PENDING',
    leftMs: parseTime(left!),
    detail: detail!,
  }));

function parseTime(text: string): number | undefined {
  const match = /^(?:(\d+)-)?(?:(\d+):)?(\d+):(\d+)$/.exec(text);
  return match
    ? [86_400, 3_600, 60, 1].reduce((ms, unit, at) => ms + 1_000 * unit * +(match[at + 1] ?? 0), 0)
    : undefined;
}

/** Options of `sbatch` with which the supervisor could not follow its allocations. */
const reserved = /^(?:-[NtJoeaMW]|--(?:nodes|time|job-name|output|error|array|clusters?|wrap|wait|requeue)(?:=|$))/;
const reservedVariable = /^SBATCH_(?:ARRAY_INX|CLUSTERS|WAIT)$/;

/** @throws UsageError if the user's arguments or variables for `sbatch` contain an option that `das alloc` must control. */
export function checkSbatchArguments(words: readonly string[], env: Env): void {
  const word = words.find((one) => reserved.test(one)) ?? Object.keys(env).find((name) => reservedVariable.test(name));
  if (word !== undefined)
    throw new UsageError(`das alloc cannot pass ${word} to sbatch`, {
      hint: 'omit it; put --time-limit and --nodes before the --',
    });
}

/** Removes the variables that would change the replies of Slurm, and the settings and secrets of the nodes on this machine. */
export const toSlurmEnvironment = (env: Env): Env =>
  Object.fromEntries(
    Object.entries(env).filter(
      ([name]) => !/^(DAS|SQUEUE|SCANCEL|SLURM(?!_CONF))_/.test(name) && !reservedVariable.test(name),
    ),
  );

/** The content of a batch script. */
export interface Batch {
  readonly nodes: number;
  /** Shell text of the user. */
  readonly setup: string;
  /** The words that start the command line. */
  readonly program: readonly string[];
  /** A command `das join` that reads its invitation from standard input. */
  readonly join: string;
  readonly invitation: string;
}

/**
 * Returns the script of an allocation. Slurm shows a script only to its owner and to operators, and `srun` copies its standard input to all
 * tasks. So the invitation is never an argument, a variable or a file of the user. The end of one task does not stop the others. Each
 * task gets all cores of its machine, in however many tasks the user has requested them.
 */
export function formatBatchScript({ nodes, setup, program, join, invitation }: Batch): string {
  const tasks = `--nodes=${nodes} --ntasks=${nodes} --ntasks-per-node=1`;
  return `#!/bin/bash
set -e
unset SLURM_CPUS_PER_TASK SLURM_TRES_PER_TASK
${setup}
das() { exec srun ${tasks} --export=ALL --input=all --kill-on-bad-exit=0 --wait=0 ${formatShellWords(program)} "$@"; }
${join} <<'INVITATION'
${invitation}
INVITATION
`;
}

/** Returns the first error in the output of an allocation, because later ones are its consequences. Without one, returns the last line. */
export function findLogReason(log: string): string | undefined {
  const lines = log.split('\n').filter((line) => line.trim() !== '');
  return (lines.find((line) => /\berror: /.test(line)) ?? lines.at(-1))?.replace(/^error: /, '').slice(0, 300);
}

import { type Waiting, lacksNodes } from '@das/contracts';
import type { QueuedJob } from './slurm.js';

/* Decides which allocations to request and to cancel. All times are in ms since 1970. */

/** An allocator pauses after this number of failures in a row. */
export const failuresMax = 3;
/** Pause after a failure (ms). */
const retryMs = 10_000;
/** Queued allocations keep their place for this time after the last job has waited, because the next job often follows at once (ms). */
const keepQueuedMs = 10_000;
/** A job does not fit a node that stays idle for this time while the job waits (ms). */
const unfitMs = 5_000;

/** The rules of one `das alloc add`. */
export interface AllocatorRules {
  readonly id: string;
  readonly max: number;
  readonly backlog: number;
  /** Earlier failures do not count. */
  readonly resumedAt: number;
}

/** A job of Slurm. It is `starting` until one of its nodes has joined. */
export interface Allocation {
  readonly job: string;
  readonly state: 'queued' | 'starting' | 'running' | 'cancelled';
  readonly detail: string;
  /** ID of its invitation. It is unknown if the supervisor was killed during the submission. */
  readonly invitation?: string | undefined;
}

/** A job that could use more nodes. */
export interface WaitingJob {
  readonly job: string;
  /** Since when a node of the allocator is idle although the job waits. */
  readonly ignoredSince?: number | undefined;
  readonly isUnfit?: boolean | undefined;
}

/** The state of one allocator. */
export interface Ledger {
  readonly allocations: readonly Allocation[];
  /** The failures since a node has last joined. */
  readonly failures: readonly { readonly at: number; readonly reason: string }[];
  readonly waiting: readonly WaitingJob[];
  /** Last time at which a job has waited for the nodes of this allocator. */
  readonly wantedAt: number;
}

export const emptyLedger: Ledger = { allocations: [], failures: [], waiting: [], wantedAt: 0 };

/** The jobs of the cluster, and the nodes of an allocator. */
export interface ClusterFacts {
  readonly jobs: readonly { readonly id: string; readonly waiting?: Pick<Waiting, 'code'> | undefined }[];
  /** `job` is the job of Slurm. */
  readonly nodes: readonly { readonly job: string; readonly isIdle: boolean }[];
}

/**
 * Records which nodes have joined, and which jobs wait. A job that leaves a node idle does not fit the nodes of this allocator. Until the
 * allocator is resumed, it causes no requests. Otherwise it would use up the computing time of the user.
 */
export function applyCluster(ledger: Ledger, { jobs, nodes }: ClusterFacts, now: number, resumedAt: number): Ledger {
  const isNew = ({ job, state }: Allocation): boolean => state !== 'running' && nodes.some((node) => node.job === job);
  const hasIdleNode = nodes.some(({ isIdle }) => isIdle);
  const waiting = jobs.flatMap(({ id: job, waiting: reason }): WaitingJob[] => {
    const known = ledger.waiting.find((one) => one.job === job && (one.ignoredSince ?? now) > resumedAt);
    if (known?.isUnfit) return [known];
    if (!lacksNodes(reason)) return [];
    const ignoredSince = hasIdleNode ? (known?.ignoredSince ?? now) : undefined;
    return [{ job, ignoredSince, isUnfit: now - (ignoredSince ?? now) >= unfitMs }];
  });
  return {
    allocations: ledger.allocations.map((one) => (isNew(one) ? { ...one, state: 'running' } : one)),
    failures: ledger.allocations.some(isNew) ? [] : ledger.failures,
    waiting,
    wantedAt: waiting.some(({ isUnfit }) => !isUnfit) ? now : ledger.wantedAt,
  };
}

/** Replaces the allocations by the jobs that Slurm lists for the allocator. Returns the allocations that have ended too. */
export function applyQueue(ledger: Ledger, queue: readonly QueuedJob[]): { ledger: Ledger; ended: Allocation[] } {
  const allocations = queue.map(({ job, isPending, detail }): Allocation => {
    const known = ledger.allocations.find((one) => one.job === job);
    const state = isPending ? 'queued' : known?.state === 'running' ? 'running' : 'starting';
    return { ...known, job, state, detail };
  });
  const ended = ledger.allocations.filter(({ job }) => !queue.some((one) => one.job === job));
  return { ledger: { ...ledger, allocations }, ended };
}

/** Returns whether an allocation counts as a failure if it ends now. */
export const isUnjoined = ({ state }: Allocation): boolean => state === 'queued' || state === 'starting';

export const recordFailure = (ledger: Ledger, reason: string, at: number): Ledger => ({
  ...ledger,
  failures: [...ledger.failures, { at, reason }].slice(-failuresMax),
});

/** Returns the failures that count. */
export const listFailures = ({ failures }: Ledger, { resumedAt }: AllocatorRules): Ledger['failures'] =>
  failures.filter(({ at }) => at > resumedAt);

/** Decides whether to request an allocation, and which ones to cancel. `rules` is undefined if the allocator must end. */
export function planAllocations(
  ledger: Ledger,
  rules: AllocatorRules | undefined,
  now: number,
): { readonly mustRequest: boolean; readonly cancel: readonly string[] } {
  const { allocations, waiting, wantedAt } = ledger;
  const failures = rules ? listFailures(ledger, rules) : [];
  if (rules === undefined || failures.length >= failuresMax || now - wantedAt >= keepQueuedMs)
    return { mustRequest: false, cancel: allocations.filter(({ state }) => state === 'queued').map(({ job }) => job) };
  const isWanted = waiting.some(({ isUnfit, ignoredSince }) => !isUnfit && ignoredSince === undefined);
  const hasRoom = allocations.filter(isUnjoined).length < rules.backlog && allocations.length < rules.max;
  return { mustRequest: isWanted && hasRoom && failures.every(({ at }) => now - at >= retryMs), cancel: [] };
}

/** An allocator with its state. `problem` is the reason why Slurm or the cluster cannot be asked. */
export interface AllocatorState {
  readonly rules: AllocatorRules;
  readonly ledger: Ledger & { readonly problem?: string | undefined };
}

/**
 * Explains to the owner of a waiting job why no node arrives. `host` runs the allocators. Returns undefined while one of them makes
 * progress. All users read the text, so it quotes no log.
 */
export function explainDelay(allocators: readonly AllocatorState[], host: string): string | undefined {
  const texts = allocators.map(({ rules, ledger }) => {
    const resume = `on ${host}, \`das alloc list\` shows why, and \`das alloc resume ${rules.id}\` tries again`;
    const { allocations, waiting, problem } = ledger;
    if (listFailures(ledger, rules).length >= failuresMax)
      return `its allocator has paused after ${failuresMax} failures; ${resume}`;
    if (problem !== undefined) return `its allocator cannot request one; on ${host}, \`das alloc list\` shows why`;
    if (waiting.length > 0 && waiting.every(({ isUnfit }) => isUnfit))
      return `the nodes of its allocator did not take it; ${resume}`;
    const [first] = allocations;
    const isQueued = first?.detail && allocations.every(({ state }) => state === 'queued');
    return isQueued ? `Slurm has queued the request as job ${first.job}: ${first.detail}` : undefined;
  });
  return texts.includes(undefined) ? undefined : texts[0];
}

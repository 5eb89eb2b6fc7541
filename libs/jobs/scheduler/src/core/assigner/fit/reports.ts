import {
  type CommittedAttempt,
  type Failure,
  type NodeAttempt,
  type NodeFit,
  temporaryLabel,
  toAttemptKey,
} from '@das/contracts';
import type { NodeId } from '@das/kernel';
import type { AssignerState } from '../state.js';
import type { LiveAttempt } from '../tracker/tracked-node.js';
import type { TrackedJob } from '../tracker/tracked-job.js';
import { isRestricted, takesWork } from './admission.js';
import { type Delay, recordCause, toDelay, toNodeCause } from './causes.js';
import { describeChange } from './sentences.js';
import { type FitEvent, type Held, isExcluded, moveFit, untried, isHeld } from '../tracker/fit-transitions.js';

/* Turns the reports of nodes into events for the table of transitions. */

const pauseDelays: Partial<Record<Held['cause'], Delay>> = { returns: 'returned', question: 'question' };

/** The only function that changes the state of a node. It also tells the store and the clients. */
export function applyFit(state: AssignerState, job: TrackedJob, node: NodeId, event: FitEvent, now: number): void {
  const { fits, record } = job;
  const before = fits.get(node);
  const moved = moveFit(before, event, now);
  // All nodes that run a sandboxed job are alike, so they need no state.
  const after = moved.kind === 'local' && job.extension === undefined ? untried : moved;
  if (after === before) return;
  const note = describeChange(job, node, before, after);
  if (note !== undefined) state.outbox.notify(job.record.spec.job, note.message, { ...note, refusedBy: node });
  fits.set(node, after);
  state.dirtyJobs.add(record.spec.job);
  const isNew = temporaryLabel in (state.nodes.get(node)?.labelled.labels ?? {});
  if (isNew && isExcluded(after) && !isExcluded(before)) fits.newRefusals += 1;
  job.extension?.observe({ kind: 'fitChanged', node, before, event }, now);
  if (after.kind === 'refusing' && !isExcluded(before)) recordCause(state, job, node, toNodeCause(after.reason));
  // A pause can end, so it only explains a node that does nothing.
  if (after.kind === 'paused') recordCause(state, job, node, toDelay(pauseDelays[after.cause] ?? 'files'));
}

/** Takes the states that earlier leaders have saved. */
export function restoreFits(state: AssignerState, job: TrackedJob, stored: readonly NodeFit[], now: number): void {
  const { state: stage, spec, items, kept = 0 } = job.record;
  const wasSplit = spec.functions.split && items > 0;
  if (job.results.committed > kept || wasSplit || stage === 'gathering') job.fits.ranAt = now;
  for (const { node, fit, causes } of stored) {
    if (causes !== undefined) job.fits.causes.set(node, causes);
    if (job.extension === undefined) continue;
    job.fits.set(node, fit);
    const epoch = getEpoch(state, node);
    if (epoch !== '') applyFit(state, job, node, { kind: 'arrived', epoch }, now);
  }
}

export const getEpoch = ({ nodes }: AssignerState, node: NodeId): string => nodes.get(node)?.epoch ?? '';

/** Lets the next plan check the jobs that cannot run on every node. They possibly wait for a node, or must fail without it. */
export function reviewRestrictedJobs(state: AssignerState): void {
  for (const job of state.jobs.values()) if (isRestricted(job)) state.dirtyJobs.add(job.record.spec.job);
}

export function recordArrival(state: AssignerState, node: NodeId, epoch: string, now: number): void {
  reviewRestrictedJobs(state);
  for (const job of state.jobs.values()) applyFit(state, job, node, { kind: 'arrived', epoch }, now);
}

/** A node that cannot start a worker or read its first file returns the attempt within 60 s. It waits as long for the file service. */
const provenAfterMs = { files: 120_000, storage: 60_000, client: 10_000, question: 1_000, returns: 60_000, refusal: 0 };

/** Returns whether an attempt in a heartbeat shows that its node runs the job. It must be past the wait for the cause of a pause. */
export function showsRun({ fits }: TrackedJob, { node }: LiveAttempt, attempt: NodeAttempt): boolean {
  const fit = fits.get(node);
  return attempt.items > 0 || attempt.runningMs > (isHeld(fit) ? provenAfterMs[fit.cause] : 0);
}

type Run = Pick<CommittedAttempt, 'node' | 'attempt'>;

/** Records that an attempt runs or was committed. */
export function recordRun(state: AssignerState, job: TrackedJob, { node, attempt }: Run, now: number): void {
  job.fits.recordRun(now);
  applyFit(state, job, node, { kind: 'ran', attempt: toAttemptKey(attempt) }, now);
}

/** Returns whether a node other than this one can possibly run the job. */
export const hasOtherNode = ({ nodes }: AssignerState, job: TrackedJob, node: NodeId): boolean =>
  [...nodes.values()].some((other) => {
    const fit = job.fits.get(other.node);
    return other.node !== node && takesWork(job, other) && (isHeld(fit) ? fit.cause === 'returns' : !isExcluded(fit));
  });

/** Handles a part that its node cannot run. */
export function recordRefusal(
  state: AssignerState,
  job: TrackedJob,
  { node }: LiveAttempt,
  reason: Failure,
  now: number,
): void {
  const cause = reason.code === 'OBJECTS_UNAVAILABLE' ? 'storage' : 'refusal';
  applyFit(state, job, node, { kind: 'blocked', cause, reason }, now);
}

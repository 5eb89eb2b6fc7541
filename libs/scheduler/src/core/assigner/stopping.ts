import { type AttemptRef, endlessGraceMs, stopGraceMs } from '@das/contracts';
import type { NodeId } from '@das/kernel';
import { isHalted } from './failed-items.js';
import type { NextStep } from './next-step.js';
import type { AssignerState, LiveAttempt, TrackedJob } from './state.js';

/*
 * The store accepts no commit of an ended job. So before a job is cancelled or fails, its nodes commit the items that have finished.
 * Otherwise a retry would run these items again (ADR 99).
 */

/** Interval at which the request to stop is repeated (ms). It can be lost, or arrive before its assignment. */
const repeatMs = 500;
/** Maximum time for which the end of a job waits for an attempt that still runs, and for one that sends its output (ms). */
const waitMsMax = { running: 10_000, committing: 60_000 };

/** Returns whether the next step of the job must wait for running parts. Asks their nodes to commit the finished items. */
export function awaitFinishedItems(state: AssignerState, job: TrackedJob, next: NextStep, now: number): boolean {
  const before = job.stopping;
  const isPatient = next.kind === 'none' && isHalted(job);
  const graceMs = isPatient ? endlessGraceMs : (job.record.spec.cancelling?.graceMs ?? stopGraceMs);
  const sinceMs = before === undefined || before.graceMs === endlessGraceMs ? now : before.sinceMs;
  const isAwaited = ({ committing }: LiveAttempt): boolean =>
    graceMs === endlessGraceMs || now - sinceMs < waitMsMax[committing ? 'committing' : 'running'];
  const awaited = isPatient || endsEarly(next) ? listItemAttempts(job).filter(isAwaited) : [];
  if (awaited.length === 0) job.stopping = undefined;
  else if (before === undefined || now >= before.repeatAt || graceMs < before.graceMs) {
    job.stopping = { sinceMs, graceMs, repeatAt: now + repeatMs };
    requestStops(state, awaited, graceMs);
  }
  return awaited.length > 0;
}

/** The store can refuse a step with `unlessDone`. The job then continues, so none of its items may be interrupted. */
const endsEarly = (next: NextStep): boolean =>
  next.kind === 'advance' && (next.to === 'cancelled' || next.to === 'failed') && next.unlessDone !== true;

const listItemAttempts = ({ parts }: TrackedJob): LiveAttempt[] =>
  [...parts.values()].flatMap(({ kind, live }) => (kind === 'map' ? [...live.values()] : []));

function requestStops({ stops }: AssignerState, attempts: readonly LiveAttempt[], graceMs: number): void {
  const byNode = new Map<NodeId, AttemptRef[]>();
  for (const { node, ref } of attempts) (byNode.get(node) ?? byNode.set(node, []).get(node))?.push(ref);
  for (const [node, refs] of byNode) stops.push({ node, attempts: refs, graceMs });
}

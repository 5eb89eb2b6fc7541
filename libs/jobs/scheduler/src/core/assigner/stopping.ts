import { endlessGraceMs, endsEarly, stopGraceMs } from '@das/contracts';
import { isHalted } from './failed-items.js';
import type { NextStep } from './next-step.js';
import type { AssignerState } from './state.js';
import type { LiveAttempt } from './tracker/tracked-node.js';
import type { TrackedJob } from './tracker/tracked-job.js';

/*
 * The store accepts no commit of an ended job. So before a job is cancelled or fails, its nodes commit the items that have finished.
 * Otherwise a retry would run these items again (ADR 5).
 */

/** Returns whether the next step of the job must wait for running parts. Asks their nodes to commit the finished items. */
export function awaitFinishedItems(state: AssignerState, job: TrackedJob, next: NextStep, now: number): boolean {
  const isPatient = next.kind === 'none' && isHalted(job);
  const graceMs = isPatient ? endlessGraceMs : (job.record.spec.cancelling?.graceMs ?? stopGraceMs);
  const attempts = isPatient || (next.kind === 'advance' && endsEarly(next)) ? listItemAttempts(job) : [];
  requestStops(state, job.stop.waitFor(attempts, graceMs, now), graceMs);
  return job.stop.isWaiting;
}

const listItemAttempts = ({ parts }: TrackedJob): LiveAttempt[] =>
  [...parts.values()].flatMap(({ kind, live }) => (kind === 'map' ? [...live.values()] : []));

/** Lets the attempts that `isPaused` selects by their jobs start no further item. The items that have started continue. */
export function stopForPause(state: AssignerState, isPaused: (job: TrackedJob) => boolean): void {
  const attempts = [...state.nodes.values()]
    .flatMap(({ live }) => [...live.values()])
    .filter(({ ref, committing, isPausing }) => {
      const job = state.jobs.get(ref.job);
      return !committing && !isPausing && job?.parts.get(ref.part)?.kind === 'map' && isPaused(job);
    });
  for (const live of attempts) live.isPausing = true;
  requestStops(state, attempts, endlessGraceMs);
}

function requestStops({ outbox }: AssignerState, attempts: readonly LiveAttempt[], graceMs: number): void {
  for (const [node, own] of Map.groupBy(attempts, (live) => live.node))
    outbox.stops.push({ node, attempts: own.map(({ ref }) => ref), graceMs });
}

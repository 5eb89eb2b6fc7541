import { type RepeatCause, canHaveEffects } from '@das/contracts';
import type { EndCause } from './metric-events.js';
import type { AssignerState } from './state.js';
import type { TrackedPart } from './tracker/job-parts.js';
import type { TrackedJob } from './tracker/tracked-job.js';
import type { LiveAttempt } from './tracker/tracked-node.js';

/* Finds the attempts that may repeat an effect. The store counts their items, and their workers can ask for that fact. */

function mayHaveEffects({ nodes }: AssignerState, { record }: TrackedJob, live: LiveAttempt): boolean {
  return live.usesLocks === true || canHaveEffects(record.spec, nodes.get(live.node)?.isConfined === true);
}

/** Must be called when an attempt ends without a commit. Only a node that returns an attempt can tell that no item of it has begun. */
export function markEnded(
  state: AssignerState,
  job: TrackedJob,
  part: TrackedPart,
  live: LiveAttempt,
  cause: EndCause,
): { repeat?: RepeatCause } {
  const isKnown = cause === 'returned' || cause === 'gaveWay' || part.live.size > 1;
  const isLost = isKnown ? live.hasBegunEffects === true && part.live.size === 1 : mayHaveEffects(state, job, live);
  return isLost ? { repeat: (part.repeat = 'lost') } : {};
}

/** Must be called when an attempt starts. After a restore, or after `split` has started again, any item may have run before. */
export function markStarted(
  state: AssignerState,
  job: TrackedJob,
  part: TrackedPart,
  live: LiveAttempt,
): { repeat?: RepeatCause } {
  const { spec, generation } = job.record;
  const isForgotten = spec.isRestored === true || generation > 1;
  live.epoch = state.nodes.get(live.node)?.epoch;
  if ((isForgotten || live.isSpeculative) && mayHaveEffects(state, job, live))
    part.repeat = live.isSpeculative ? 'speculation' : 'lost';
  return part.repeat === undefined ? {} : { repeat: part.repeat };
}

/**
 * Must be called before an assignment is sent again. A node remembers the attempts that it has run, but not after a restart. A new leader cannot
 * know whether there was one.
 */
export function markResent(
  state: AssignerState,
  job: TrackedJob,
  part: TrackedPart,
  live: LiveAttempt,
): { repeat?: RepeatCause } {
  const isSameProcess = live.epoch === state.nodes.get(live.node)?.epoch;
  return !isSameProcess && mayHaveEffects(state, job, live) ? { repeat: (part.repeat = 'lost') } : {};
}

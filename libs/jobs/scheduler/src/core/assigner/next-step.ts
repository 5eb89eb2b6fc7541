import {
  type NewPart,
  type PartKind,
  createCancelFailure,
  formatPartId,
  type RequestOf,
  type advanceJob,
} from '@das/contracts';
import { assertNever } from '@das/kernel';
import { findItemFailure } from './failed-items.js';
import type { TrackedJob } from './tracker/tracked-job.js';

/**
 * The next action of the leader for a job: no action, save the part of a step, or change the state of the job. Parts of `map` are not
 * included, because the leader creates them when it assigns them.
 */
export type NextStep =
  | { readonly kind: 'none' }
  | { readonly kind: 'save'; readonly part: NewPart }
  | ({ readonly kind: 'advance' } & Pick<RequestOf<typeof advanceJob>, 'to' | 'parts' | 'failure' | 'unlessDone'>);

const noStep: NextStep = { kind: 'none' };

/**
 * Returns what the leader does next for the job. Repeating an action is safe: a step always gets the same part ID, and the store checks
 * every change of state.
 */
export function decideNextStep(job: TrackedJob): NextStep {
  const { cancelling } = job.record.spec;
  if (cancelling !== undefined)
    return { kind: 'advance', to: 'cancelled', parts: [], failure: createCancelFailure(cancelling.reason) };
  const fatal = job.results.fatal ?? job.storeErrors.failure;
  const reason = fatal === undefined ? findItemFailure(job) : { failure: fatal };
  if (reason !== undefined) return { kind: 'advance', to: 'failed', parts: [], ...reason };
  switch (job.record.state) {
    case 'splitting':
      return ensure(job, 'split');
    case 'running':
      return job.record.spec.input.kind === 'none' ? decideAfterMain(job) : decideAfterMaps(job);
    case 'gathering':
      return decideAfterSteps(job);
    case 'submitted':
    case 'succeeded':
    case 'failed':
    case 'cancelled':
      return noStep;
    default:
      return assertNever(job.record.state);
  }
}

function decideAfterMain(job: TrackedJob): NextStep {
  if (!job.parts.ensured.has('main')) return ensure(job, 'main');
  return job.parts.size === 0 ? successStep : noStep;
}

function decideAfterMaps(job: TrackedJob): NextStep {
  const { sealed, cut, items, spec } = job.record;
  if (!sealed || cut < items || job.parts.size > 0) return noStep;
  if (spec.functions.reduce) {
    const parts = Array.from({ length: spec.options.buckets }, (_, bucket) => createPart(job, 'reduce', bucket));
    return { kind: 'advance', to: 'gathering', parts };
  }
  return spec.functions.gather
    ? { kind: 'advance', to: 'gathering', parts: [createPart(job, 'gather', 0)] }
    : successStep;
}

/**
 * All `reduce` parts are created together with the state `gathering`. So if no part is open in this state, all `reduce` parts have ended,
 * and `gather` follows. If the script defines no `gather`, a built-in one merges the sorted buckets.
 */
function decideAfterSteps(job: TrackedJob): NextStep {
  if (job.parts.size > 0) return noStep;
  return job.parts.ensured.has('gather') ? successStep : ensure(job, 'gather');
}

const successStep: NextStep = { kind: 'advance', to: 'succeeded', parts: [] };

/**
 * Creates the part of the step, unless this leader already created or loaded it. If the store already has the part, the store reports the
 * job as stale, and the job is reloaded.
 */
function ensure(job: TrackedJob, kind: PartKind): NextStep {
  if (job.parts.ensured.has(kind)) return noStep;
  return { kind: 'save', part: createPart(job, kind, 0) };
}

/** Returns a part that was never tried. A step has one item. */
export function createPart({ record }: TrackedJob, kind: PartKind, from: number, items = 1): NewPart {
  const to = from + items;
  const { spec, generation } = record;
  return { job: spec.job, generation, part: formatPartId(kind, from, to, 0), kind, from, to, tries: 0 };
}

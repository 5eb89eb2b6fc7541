import { type Decision, type Failure, type JobSpec, type JobState, type Outcome, parsePartId } from '@das/contracts';
import type { JobId } from '@das/kernel';
import type { AdvanceDecision, AdvanceRequest, PartTally } from './advance-decision.js';
import { type JobFacts, type StoredPart, calculateHookCooldown, createPart } from './parts.js';

/** Returns which hooks a script defines. */
export const getDefinedHooks = ({
  functions,
}: Pick<JobSpec, 'functions'>): Pick<JobFacts, 'onSuccess' | 'onFailure'> => ({
  onSuccess: functions.on_success ?? false,
  onFailure: functions.on_failure ?? false,
});

/**
 * Returns whether the script has a hook for this final state. If it has one, the job becomes `finalizing`, and ends only after the hook.
 */
export function needsHook({ onSuccess, onFailure }: JobFacts, to: JobState): to is Outcome {
  return (to === 'succeeded' && onSuccess) || (to === 'failed' && onFailure);
}

/** Returns the ID of a decision. It is derived from the job and not random, so that each run of the hook gets the same ID. */
const formatDecisionId = (job: JobId, outcome: Outcome): string => `${job}-${outcome}`;

/** Creates the part that runs the hook. The store saves this part and the job's decision in the same transaction. */
export const createHookPart = (): StoredPart => createPart('hook', 0, 1, 0);

/**
 * Decides the final outcome of a job that has a hook. The job becomes `finalizing`, and its open parts are cancelled. Then the hook runs.
 */
export function decideOutcome({ job, failure }: AdvanceRequest, outcome: Outcome, now: number): AdvanceDecision {
  const reason = outcome === 'failed' && failure !== undefined ? { failure } : {};
  const decision: Decision = { id: formatDecisionId(job, outcome), outcome, ...reason, decidedAt: now };
  return { outcome: 'advanced', to: 'finalizing', parts: [createHookPart()], decision };
}

/**
 * Ends a `finalizing` job with the outcome that was decided before its hook started. This requires that the hook has ended, or that the
 * leader gives up the hook.
 */
export function decideEnd(decision: Decision, { open, hook }: PartTally, request: AdvanceRequest): AdvanceDecision {
  if (request.to !== decision.outcome) return { outcome: 'decided', parts: [] };
  const givenUp = isHookFailure(request.failure) ? request.failure : undefined;
  if (open > 0 && givenUp === undefined) return { outcome: 'partsOpen', parts: [] };
  const { outcome: to, failure } = decision;
  return { outcome: 'advanced', to, parts: [], failure, hookFailure: hook ?? givenUp };
}

/**
 * Returns whether the leader gives up the hook. The failure in its request then names the part of the hook. A repeated request from before
 * the decision cannot name this part, because the part did not exist yet.
 */
const isHookFailure = (failure: Failure | undefined): boolean =>
  failure?.part !== undefined && parsePartId(failure.part)?.kind === 'hook';

/** Returns whether another attempt of the part may start. A hook has at most one live attempt, and none starts during its cooldown. */
export const mayStart = (part: StoredPart, now: number): boolean =>
  part.kind !== 'hook' ||
  (calculateHookCooldown(part, now) === 0 && !part.attempts.some(({ state }) => state === 'live'));

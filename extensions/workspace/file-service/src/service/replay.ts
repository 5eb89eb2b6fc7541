import { explainFailure } from '../core/failure.js';
import type { ReplayPlan, ManifestFolder } from '@das/local-workspaces';
import { Helper, HelperEndedError, type PartOutcome } from './helper.js';
import type { FallbackError } from '@das/path-rules';

/** A plan, with the path of its record. */
export type RecordedPlan = ReplayPlan & { readonly record: string };

/** The number of helpers that may be killed during one replay. */
const triesMax = 3;

/** Returns the file whose lock all replays of the user share. */
export const getReplayLock = (manifests: ManifestFolder): string => `${manifests.replays}/lock`;

/**
 * Completes the replay of a recorded plan. Any process of the user may call it, also at the same time, and also if the replay is complete.
 * Returns the exact state if a step cannot be made. Its staged files stay then.
 */
export async function completeReplay(manifests: ManifestFolder, plan: RecordedPlan): Promise<string | undefined> {
  const helper = new Helper();
  const [failure] = await replayPlans(helper, manifests, [plan]).finally(() => helper.close());
  return failure;
}

/** Replays independent plans, and releases the lock. Returns the failure of each plan, if any. Never rejects. */
export async function replayPlans(
  helper: Helper,
  manifests: ManifestFolder,
  plans: readonly RecordedPlan[],
  tries = 1,
): Promise<(string | undefined)[]> {
  try {
    const located = plans.map((plan) => ({ ...plan, progress: `${manifests.replays}/${plan.progress}` }));
    const outcomes = await helper.ask('replay', { plans: located, lock: getReplayLock(manifests) });
    return plans.map((plan, at) => describeOutcome(plan, outcomes[at]!));
  } catch (error) {
    const hasEnded = error instanceof HelperEndedError;
    const reason = hasEnded ? 'Python has ended' : `${(error as FallbackError).fallback.detail}`;
    if (!hasEnded || tries === triesMax) return plans.map((plan) => describeOutcome(plan, { reason }));
    // One plan can be the cause, so each continues alone.
    const failures = [];
    for (const plan of plans) failures.push(...(await replayPlans(helper, manifests, [plan], tries + 1)));
    return failures;
  }
}

const describeOutcome = ({ batches }: ReplayPlan, { failed, code, reason = code }: PartOutcome): string | undefined =>
  reason === undefined ? undefined : explainFailure(batches.flat(), failed, reason);

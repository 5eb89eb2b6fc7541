import { shareBatches } from '@das/kernel';
import { yieldTurn } from '@das/platform/basics';
import { type UsedNames, mayJoinGroup } from '../core/groups.js';
import { type RecordDraft, type ManifestFolder, divideIntoBatches } from '@das/local-workspaces';
import { Helper, type PartOutcome, type SealedChange } from './helper.js';
import { toFallbackReason } from './fallback.js';
import { FallbackError } from '@das/path-rules';
import { type RecordedPlan, getReplayLock, replayPlans } from './replay.js';
import type { StagedPart } from './staged-part.js';
import { withWalker } from './walker.js';

/** `failure` describes the state after a step has failed. */
export type CommitOutcome = { readonly isRecorded: boolean; readonly failure?: string | undefined };

interface Member {
  readonly staged: StagedPart;
  readonly draft: RecordDraft;
  readonly changes: readonly SealedChange[];
  readonly names: UsedNames;
  outcome: CommitOutcome | { readonly error: unknown };
}

interface Planned {
  readonly member: Member;
  readonly plan: RecordedPlan;
}

/**
 * Checks, records and replays staged parts under a lock that also holds against other processes of the user (ADR 28). The parts that arrive
 * during a group form the next, which shares the lock and the flushes (ADR 28). Each part still has its own record and its own outcome.
 */
export class Committer {
  readonly #helper = new Helper();
  // In the pause, further parts join, and the last group deletes its staged files.
  readonly #submit = shareBatches((group: Member[]) => this.#commitGroup(group), {
    pause: yieldTurn,
    mayJoin: mayJoinGroup,
  });

  constructor(private readonly manifests: ManifestFolder) {}

  /** The caller discards both arguments afterwards. @throws FallbackError and file system errors; the real files are unchanged then. */
  async commit(staged: StagedPart, draft: RecordDraft): Promise<CommitOutcome> {
    const outcome = await this.#submit({ ...(await staged.seal()), staged, draft, outcome: { isRecorded: false } });
    if ('error' in outcome) throw outcome.error;
    return outcome;
  }

  close(): Promise<void> {
    return this.#helper.close();
  }

  async #commitGroup(group: readonly Member[]): Promise<Member['outcome'][]> {
    const recorded = await this.#record(group).catch((error: unknown) => {
      for (const member of group) member.outcome = { error };
      return [];
    });
    const plans = recorded.map(({ plan }) => plan);
    const failures = await replayPlans(this.#helper, this.manifests, plans);
    for (const [at, { member }] of recorded.entries()) member.outcome = { isRecorded: true, failure: failures[at] };
    return group.map(({ outcome }) => outcome);
  }

  /** Takes the lock, and returns the parts that have got a record. @throws if the helper fails; no part has a record then. */
  async #record(group: readonly Member[]): Promise<Planned[]> {
    const lock = getReplayLock(this.manifests);
    const sealed = await this.#helper.ask('seal', { parts: group.map(({ changes }) => changes), lock });
    const planned = withWalker(() => group.flatMap((one, at) => continuePart(one, sealed[at]!, () => [planPart(one)])));
    const parts = planned.map(({ member, plan }) => ({
      draft: member.draft.path,
      progress: `${this.manifests.replays}/${plan.progress}`,
      rewritten: plan.batches.flat().flatMap((step) => (step.kind === 'write' && !step.yields ? step.origin : [])),
      saved: member.staged.savedPaths,
    }));
    const prepared = await this.#helper.ask('prepare', { parts });
    return planned.flatMap((one, at) => {
      const { draft } = one.member;
      return continuePart(one.member, prepared[at]!, () => (draft.record.adopt(draft) ? [one] : []));
    });
  }
}

function planPart(member: Member): Planned {
  const { staged, draft } = member;
  const plan = { batches: divideIntoBatches(staged.checkAndClaim()), progress: staged.stage.begin(draft.record.path) };
  draft.addPlan(plan);
  return { member, plan: { ...plan, record: draft.record.path } };
}

/** Runs `next` unless the helper has reported a failure for the part. A failure ends only this part. */
function continuePart(member: Member, { code, path, openPath }: PartOutcome, next: () => Planned[]): Planned[] {
  try {
    if (openPath !== undefined) throw new FallbackError({ kind: 'shared', path: openPath, detail: 'open' });
    if (code !== undefined) throw new FallbackError(toFallbackReason({ code }, path ?? undefined));
    return next();
  } catch (error) {
    member.outcome = { error };
    return [];
  }
}

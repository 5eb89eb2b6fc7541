import { explainFailure } from '../core/replay/failure.js';
import { type Step, divideIntoBatches } from '../core/replay/steps.js';
import type { PartRecord } from '../proofs/part-record.js';
import type { ProofFolder } from '../proofs/proof-folder.js';
import { getProgressFile, getReplayLock } from '../proofs/staging-journal.js';
import { Helper, HelperEndedError } from './helper.js';
import { RefusalError } from './refusal.js';
import type { StagedPart } from './staged-part.js';

/** All that another process needs to complete a replay. It is JSON. */
export interface ReplayPlan {
  /** The name of the stage. */
  readonly stage: string;
  readonly batches: readonly (readonly Step[])[];
}

/** The record of the attempt. */
export type PlanRecord = Pick<PartRecord, 'path' | 'record' | 'readDecision'>;

/** `failure` describes the state after a step has failed. */
export type ReplayOutcome = { readonly isRecorded: boolean; readonly failure?: string | undefined };

/** The number of helpers that may be killed during one replay. */
const triesMax = 3;

/** Checks, records and replays staged parts, one after another (ADR 106). The lock also holds against other processes of the user. */
export class Replayer {
  readonly #helper = new Helper();
  #turn: Promise<unknown> = Promise.resolve();

  constructor(private readonly proofs: ProofFolder) {}

  /** The caller discards the staged part afterwards. @throws RefusalError and the errors of `record`; the real files are unchanged then. */
  async commit(staged: StagedPart, record: PlanRecord): Promise<ReplayOutcome> {
    await staged.seal(this.#helper);
    const outcome = this.#turn.then(async () => {
      await this.#helper.ask('lock', { file: getReplayLock(this.proofs) });
      try {
        return await this.#commitLocked(staged, record);
      } finally {
        await this.#helper.ask('unlock', {}).catch(() => undefined);
      }
    });
    this.#turn = outcome.catch(() => undefined);
    return outcome;
  }

  close(): Promise<void> {
    return this.#helper.close();
  }

  async #commitLocked(staged: StagedPart, record: PlanRecord): Promise<ReplayOutcome> {
    const steps = staged.check();
    const paths = steps.flatMap((step) => (step.kind === 'write' ? step.origin : []));
    const { path } = paths.length > 0 ? await this.#helper.ask('findOpen', { paths }) : { path: undefined };
    if (path !== undefined) throw new RefusalError({ kind: 'shared', path, detail: 'open' });
    return staged.claimDuring(steps, () => this.#recordAndReplay(staged, record, steps));
  }

  async #recordAndReplay(staged: StagedPart, record: PlanRecord, steps: readonly Step[]): Promise<ReplayOutcome> {
    const plan = { stage: staged.stage.name, batches: divideIntoBatches(steps) };
    staged.stage.begin(record.path);
    const isRecorded = await record.record(plan).catch(async (error: unknown) => {
      // The flush can fail after the decision, and other processes then rely on the replay.
      if ((await record.readDecision()) === 'recorded') return true;
      throw error;
    });
    if (!isRecorded) return { isRecorded };
    return { isRecorded: true, failure: await replay(this.#helper, this.proofs, plan) };
  }
}

/**
 * Completes the replay of a recorded plan. Any process of the user may call it, also at the same time, and also if the replay is complete.
 * Returns the exact state if a step cannot be made. Its staged files stay then.
 */
export async function completeReplay(proofs: ProofFolder, plan: unknown): Promise<string | undefined> {
  const helper = new Helper();
  try {
    return await replay(helper, proofs, plan as ReplayPlan);
  } finally {
    await helper.close();
  }
}

async function replay(
  helper: Helper,
  proofs: ProofFolder,
  { stage, batches }: ReplayPlan,
): Promise<string | undefined> {
  const request = { batches, file: getReplayLock(proofs), progress: getProgressFile(proofs, stage) };
  for (let tries = 1; ; tries += 1)
    try {
      const { failed, reason = '' } = await helper.ask('replay', request);
      return failed === undefined ? undefined : explainFailure(batches.flat(), failed, reason);
    } catch (error) {
      if (error instanceof HelperEndedError && tries < triesMax) continue;
      const reason = (error as RefusalError).refusal.detail;
      return explainFailure(
        batches.flat(),
        undefined,
        `${error instanceof HelperEndedError ? 'Python has ended' : reason}`,
      );
    }
}

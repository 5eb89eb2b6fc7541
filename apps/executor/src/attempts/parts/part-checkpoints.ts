/* Keeps the finished items of a running part with effects from running again if this node is lost (ADR 1). */
import { type Checkpoint, checkpointRecordsBytesMax } from '@das/contracts';
import { type Commit, toStoppedOutcome } from '@das/executor-core';
import type { Cancel, Clock } from '@das/kernel';
import { type RuntimeWorker, replayRecords, selectRecords } from '@das/workers';
import { createCommit, toSentFailures } from './commit-request.js';
import { toEndedRun } from './crash-outcomes.js';
import type { PartRecall } from './part-recall.js';
import type { PartResults } from './part-results.js';

const checkpointMs = 250;
/** A worker starts items for this time after the store has last confirmed a checkpoint (ms). */
const leaseMs = 1_500;
/** A part with more staged rows ends, because the store limits their number. */
const stagedRowsMax = 2_000;

type Worker = Pick<RuntimeWorker, 'setLease' | 'readRecords' | 'haltPart'>;

/** Sends a checkpoint whenever further items have finished, and renews the lease of the worker while the store confirms them. */
export class PartCheckpoints {
  #isSending = false;
  #last: Pick<Checkpoint, 'next' | 'records'>;

  constructor(
    private readonly worker: Worker,
    private readonly recall: Pick<PartRecall, 'current' | 'isDividing'>,
    private readonly clock: Clock,
    private readonly contact: { readonly isLost: boolean },
  ) {
    this.#last = { next: recall.current.sink.next };
  }

  /** Must be called when the worker has got the part. Returns the function that ends the watch. */
  watch(): Cancel {
    if (this.recall.current.context.mayHaveEffects()) this.#renew();
    let isWatching = true;
    const cancel = this.clock.callEvery(checkpointMs, () => {
      // The worker can have another part by the time of the reply.
      void this.#check().then((isSafe) => isSafe && isWatching && this.#renew());
    });
    return () => {
      isWatching = false;
      cancel();
    };
  }

  #renew(): void {
    this.worker.setLease(this.clock.now() + leaseMs);
  }

  /** Resolves with whether the store has all finished items, so that further ones may start. */
  async #check(): Promise<boolean> {
    const { context, sink, beganMs } = this.recall.current;
    if (this.#isSending || this.recall.isDividing || this.contact.isLost || !context.mayHaveEffects()) return false;
    if (!sink.isSettled) return !sink.output.isReplaced;
    const { next } = sink;
    const records = this.#readRecords();
    if (next === this.#last.next && records === this.#last.records) return !sink.output.isReplaced;
    this.#last = { next, records };
    // The files of these items are stored only with a commit.
    const hasFiles = context.spec.options.outputFiles === true || context.assignment.remoteUse !== undefined;
    if (hasFiles || sink.output.stagedRows > stagedRowsMax) {
      this.worker.haltPart();
      return false;
    }
    const failures = toSentFailures(context, sink.failures);
    const busyMs = this.clock.monotonic() - beganMs;
    this.#isSending = true;
    try {
      await sink.output.stageCheckpoint({ next, failures, records, busyMs, usesLocks: context.locks.isUsed });
    } catch {
      // The next result or the commit meets the same error.
      return false;
    }
    this.#isSending = false;
    return !sink.output.isReplaced;
  }

  /** The outcome of a command is useless without its output, which is only in the memory of this process. */
  #readRecords(): string | undefined {
    const { context, sink } = this.recall.current;
    if (context.spec.command !== undefined) return undefined;
    const { mask } = context.run.setup;
    const records = selectRecords(this.worker.readRecords(), sink.next, checkpointRecordsBytesMax, (failure) =>
      mask.hideInFailure(failure),
    );
    return records.length === 0 ? undefined : records.toString('base64');
  }
}

/** Returns the commit with the items that an earlier run has finished, or undefined if there are none. All others may have begun. */
export async function toResumedCommit(
  { context, sink }: PartResults,
  checkpoint: Checkpoint,
): Promise<Commit | undefined> {
  const { spec, assignment } = context;
  sink.resume(checkpoint);
  const range = { from: checkpoint.next, to: assignment.to };
  const buckets = spec.functions.reduce ? spec.options.buckets : 0;
  const records = Buffer.from(checkpoint.records ?? '', 'base64');
  await replayRecords(records, { kind: 'map', range, buckets, batchSize: spec.options.batchSize }, sink);
  if (sink.next === assignment.from) return undefined;
  const outcome = toStoppedOutcome({ ...toEndedRun(context, sink, assignment.to), mayHaveEffects: true });
  return createCommit(context, outcome, checkpoint.busyMs);
}

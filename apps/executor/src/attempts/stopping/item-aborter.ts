import type { Clock } from '@das/kernel';
import type { WorkingAttempt } from '../running-items.js';
import { type WorkerStopper, importMsMin } from './worker-stopper.js';

/** A worker that runs several items at once counts as blocked if its event loop has not run for this time (ms). */
const blockedMs = 5_000;

/**
 * Stops the items of one attempt that their client has aborted (ADR 6). Only the end of its worker stops an item for certain. The client
 * repeats its request until the items have ended, so each call takes only the step that is possible now.
 */
export class ItemAborter {
  #lastMove: { readonly counter: number; readonly atMs: number } | undefined;

  constructor(
    private readonly clock: Clock,
    private readonly stopper: Pick<WorkerStopper, 'stop' | 'abortedItems'>,
    private readonly findWorking: () => WorkingAttempt | undefined,
  ) {}

  async abort(items: ReadonlySet<number>): Promise<void> {
    const working = this.findWorking();
    if (working?.assignment.kind !== 'map') return;
    const { worker, assignment, spec, itemMs } = working;
    if (worker.loaded && (spec.options.itemsPerSlot ?? 1) > 1) return this.#abortAmongOthers(working, items);
    // A slow import also serves later items, so it keeps its own time limit.
    if (!worker.loaded && itemMs < importMsMin) return;
    const item = worker.loaded ? worker.runtime.readPosition().item : assignment.from;
    if (item !== undefined && item >= assignment.from && item < assignment.to && items.has(item))
      this.stopper.stop('aborted', item);
  }

  /** The worker starts no further item, and finishes the others. Then it gives up the aborted ones, and is killed after its report. */
  async #abortAmongOthers({ worker }: WorkingAttempt, items: ReadonlySet<number>): Promise<void> {
    // Until the worker was told to finish, it can start an item that its reply lacks.
    const isFinishing = this.stopper.abortedItems.size > 0;
    const running = ((await worker.questions.askItems()) ?? []).map(([item]) => item);
    const aborted = running.filter((item) => items.has(item));
    if (aborted.length === 0 || this.findWorking()?.worker !== worker) return;
    for (const item of aborted) this.stopper.abortedItems.add(item);
    worker.runtime.requestStop(isFinishing && aborted.length === running.length ? 'report' : 'finish');
    if (this.#isBlocked(worker.runtime.readPosition().counter)) this.stopper.stop('aborted', aborted[0]);
  }

  #isBlocked(counter: number): boolean {
    const nowMs = this.clock.monotonic();
    if (this.#lastMove?.counter !== counter) this.#lastMove = { counter, atMs: nowMs };
    return nowMs - this.#lastMove.atMs >= blockedMs;
  }
}

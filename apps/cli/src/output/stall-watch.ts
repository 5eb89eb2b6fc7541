import { type JobEvent, type JobView, type RunningItem, formatRunningItem } from '@das/contracts';
import { type Cancel, type Clock, formatDuration } from '@das/kernel';

/** Time without a finished item after which the first note is shown (ms). */
const firstMs = 60_000;
/** The pause between two notes doubles up to this time (ms). */
const pauseMsMax = 3_600_000;

/** A note about the oldest running item. With `--json`, programs can read the item from `running`. */
export type StallNote = Extract<JobEvent, { event: 'note' }> & { readonly running: RunningItem };

/** Formats a running item: `item 7 has been running on node-2 for 1 min 00 s`. */
export const describeRunningItem = (running: RunningItem, isHere = false): string =>
  `${formatRunningItem(running)} has been running on ${isHere ? 'this machine' : running.node} for ${formatDuration(running.ms)}`;

/** Names the oldest running item while a job makes no progress. Items have no timeout by default, so one that hangs is otherwise invisible. */
export class StallWatch {
  #finished = 0;
  #taken = 0;
  #cancel: Cancel = () => undefined;

  constructor(
    private readonly clock: Clock,
    private readonly readJob: () => Promise<JobView>,
    private readonly show: (note: StallNote) => void,
    private readonly ownNodes: readonly string[] = [],
  ) {
    this.#wait(firstMs);
  }

  handleEvent(event: JobEvent): void {
    if (event.event !== 'progress' || event.committed + event.failed === this.#finished) return;
    this.#finished = event.committed + event.failed;
    this.#wait(firstMs);
  }

  /** Returns whether items have finished since the last call. */
  takeAdvance(): boolean {
    const before = this.#taken;
    this.#taken = this.#finished;
    return before !== this.#taken;
  }

  close(): void {
    this.#cancel();
    this.#cancel = () => undefined;
  }

  #wait(ms: number): void {
    this.#cancel();
    this.#cancel = this.clock.callAfter(ms, () => void this.#check(ms));
  }

  async #check(waitedMs: number): Promise<void> {
    const timer = this.#cancel;
    // The reader of the events reports an unavailable cluster.
    const job = await this.readJob().catch(() => undefined);
    // An item has finished during the request, or the watch was closed.
    if (timer !== this.#cancel) return;
    const running = job?.running?.[0];
    if (job === undefined || running === undefined) return this.#wait(firstMs);
    const isOnlyOwnNode = this.ownNodes.length === 1 && this.ownNodes.includes(running.node);
    const message = describeRunningItem(running, isOnlyOwnNode);
    this.show({ event: 'note', job: job.id, at: this.clock.now(), message, running });
    this.#wait(Math.min(2 * waitedMs, pauseMsMax));
  }
}

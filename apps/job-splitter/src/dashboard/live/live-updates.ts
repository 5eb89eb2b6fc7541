import type { Cancel, Clock } from '@das/kernel';
import type { LiveStateService } from './live-state.service.js';
import type { LiveStream } from './live-stream.js';

const updateMs = 1_000;
/** Time for which every slot must have been busy before the pages are updated less often (s). */
const fullSecondsMax = 30;

/**
 * Updates the streams of all open pages, every second. After every slot has been busy for 30 s, it updates them every two seconds, because
 * the scripts need the CPU time. The progress of short jobs would be hard to follow with so few updates.
 */
export class LiveUpdates {
  readonly #streams = new Set<Pick<LiveStream, 'update'>>();
  #stop: Cancel | undefined;
  /** Number of seconds for which every slot has been busy. */
  #fullSeconds = 0;

  constructor(
    private readonly clock: Pick<Clock, 'callEvery'>,
    private readonly state: Pick<LiveStateService, 'isFull'>,
  ) {}

  /** Updates a stream now, and then together with all others. Returns a function that stops these updates. */
  add(stream: Pick<LiveStream, 'update'>): Cancel {
    this.#streams.add(stream);
    // With a timer for each stream, the updates would interrupt the scripts on this machine more often.
    this.#stop ??= this.clock.callEvery(updateMs, () => this.#updateAll());
    void stream.update();
    return () => {
      this.#streams.delete(stream);
      if (this.#streams.size > 0) return;
      this.#stop?.();
      this.#stop = undefined;
    };
  }

  #updateAll(): void {
    this.#fullSeconds = this.state.isFull ? this.#fullSeconds + 1 : 0;
    if (this.#fullSeconds > fullSecondsMax && this.#fullSeconds % 2 === 1) return;
    for (const stream of this.#streams) void stream.update();
  }
}

import type { Cancel, Clock } from '../ports/clock.js';

/** The node that an {@link Alarm} wakes. */
export interface Sleeper {
  /** The requested time has been reached. */
  wake(): void;
  /**
   * The timer fired `lateMs` too late, because the process was suspended. After this call, the node processes the messages that arrived
   * during the pause. Then `wake` is called.
   */
  onPause(lateMs: number): void;
}

/** The only timer of a node. It fires at the time that the node requested, and reports a pause if it fires late. */
export class Alarm {
  #cancel: Cancel = () => undefined;
  #armedFor: number | undefined;
  #draining = false;

  /** If the timer fires more than `lateAfterMs` too late, the alarm reports that the process was paused. */
  constructor(
    private readonly clock: Clock,
    private readonly lateAfterMs: number,
    private readonly sleeper: Sleeper,
  ) {}

  /** Sets the timer to another time. Does nothing if `at` is undefined. */
  arm(at: number | undefined): void {
    if (this.#draining || at === undefined || at === this.#armedFor) return;
    this.#cancel();
    this.#armedFor = at;
    this.#cancel = this.clock.callAt(at, () => this.#fire(at));
  }

  cancel(): void {
    this.#cancel();
  }

  /**
   * Wakes the node. If the timer is late, the process was suspended, and replies may have arrived in this time. The node processes these
   * replies first. Otherwise, it would suspect the members that sent them.
   */
  #fire(planned: number): void {
    this.#armedFor = undefined;
    const lateMs = this.clock.now() - planned;
    if (lateMs <= this.lateAfterMs) {
      this.sleeper.wake();
      return;
    }
    this.#draining = true;
    this.sleeper.onPause(lateMs);
    this.clock.drain(() => {
      this.#draining = false;
      this.sleeper.wake();
    });
  }
}

/** Cancels a timer. It has no effect if the timer has already fired. */
export type Cancel = () => void;

/**
 * The time for one node (ms). It never runs backwards. All nodes should count from about the same moment: a difference delays the
 * refutation of a forged message with the highest accepted incarnation.
 */
export interface Clock {
  now(): number;
  /** Calls `fire` once at `time`, or as soon as possible if `time` has passed. `fire` is never called before `at` returns. */
  callAt(time: number, fire: () => void): Cancel;
  /**
   * Calls `done` when all messages that have arrived at this host were delivered to the node. After a pause of the process, the node waits
   * for this before it suspects a member.
   */
  drain(done: () => void): void;
}

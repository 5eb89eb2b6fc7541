/** Measures the time limits of items that run at once. The executor sees only whether their worker runs at all. */

/** Maximum time between two checks (ms). */
const tickMsMax = 250;

/** Returns the interval at which these limits must be checked (ms). */
export const chooseTickMs = ({ timeoutMs = Infinity, wallMs = Infinity }) =>
  Math.min(tickMsMax, timeoutMs / 4, wallMs / 10);

export class ItemTimer {
  #checkedAt = performance.now();

  /** `onTick` is called every `tickMs` until {@link stop}, with a function that returns the failure of an item that has exceeded a limit. */
  constructor(state, tickMs, onTick) {
    this.state = state;
    this.tickMs = tickMs;
    this.interval = setInterval(() => this.#tick(onTick), tickMs);
  }

  stop() {
    clearInterval(this.interval);
  }

  #tick(onTick) {
    const now = performance.now();
    // A longer time means that the whole worker was suspended, which is not the fault of each item.
    const passedMs = Math.min(now - this.#checkedAt, 2 * this.tickMs);
    this.#checkedAt = now;
    // The executor stops the worker only if this timer no longer fires.
    this.state.count();
    onTick((item, limits) => this.#check(item, limits, Math.min(passedMs, now - item.since)));
  }

  #check(item, { timeoutMs = Infinity, wallMs = Infinity }, passedMs) {
    item.idleMs += passedMs;
    item.ranMs += passedMs;
    if (item.idleMs >= timeoutMs + 2 * this.tickMs) return { code: 'ITEM_TIMEOUT', message: 'no progress' };
    if (item.ranMs < wallMs) return undefined;
    const { message, ...advice } = this.state.limitMessages.wall;
    return { code: 'ITEM_LIMIT', message: `item ${item.number + 1}: ${message}`, ...advice };
  }
}

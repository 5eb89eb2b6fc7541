/** Returns a pause (ms) that starts at `firstMs`, has doubled `doublings` times, and is at most `maxMs`. */
export function getBackoffMs(firstMs: number, doublings: number, maxMs: number): number {
  // Without a limit, the power would become Infinity, and its product with 0 would be NaN.
  return Math.min(firstMs * 2 ** Math.min(doublings, 64), maxMs);
}

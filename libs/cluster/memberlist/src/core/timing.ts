/** In clusters with more members than this number, push/pulls are less frequent, because each one contains all members. */
const pushPullThreshold = 32;

/** Returns how many times a broadcast is sent: `mult` · ⌈log10(n + 1)⌉ (SWIM §4.1: λ log n times). */
export function getRetransmitLimit(mult: number, n: number): number {
  return mult * Math.ceil(Math.log10(n + 1));
}

/**
 * Returns the minimum duration of a suspicion in ms: `mult` · max(1, log10 n) · interval. HashiCorp memberlist truncates the logarithm to
 * three decimals.
 */
export function calculateSuspicionTimeout(mult: number, n: number, intervalMs: number): number {
  const scale = Math.max(1, Math.log10(Math.max(1, n)));
  return (mult * Math.trunc(scale * 1000) * intervalMs) / 1000;
}

/**
 * Returns the remaining time of a suspicion in ms, after `n` of `k` confirmations. Each confirmation reduces the duration, from `maxMs`
 * without confirmations to `minMs` with `k` of them (logarithmic, Lifeguard §IV-B, LHA-Suspicion). The result is negative if the suspicion
 * should already have ended.
 */
export function calculateRemainingSuspicion(
  n: number,
  k: number,
  elapsedMs: number,
  minMs: number,
  maxMs: number,
): number {
  const fraction = Math.log(n + 1) / Math.log(k + 1);
  const timeout = Math.floor(maxMs - fraction * (maxMs - minMs));
  return Math.max(timeout, minMs) - elapsedMs;
}

/**
 * Returns the time between two push/pulls in ms: one interval for up to 32 members, and one more interval for each doubling of the members.
 */
export function getPushPullScale(intervalMs: number, n: number): number {
  if (n <= pushPullThreshold) return intervalMs;
  return (Math.ceil(Math.log2(n) - Math.log2(pushPullThreshold)) + 1) * intervalMs;
}

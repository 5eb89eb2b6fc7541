import type { TokenRecord } from '@das/contracts';

/** Time for which a reply of the store is used (ms). */
const freshMs = 60_000;
/** Time for which a reply is used while the store is unavailable (ms). */
const staleMs = 600_000;

/** A reply of the store about a token. */
export interface CachedToken {
  readonly token: TokenRecord;
  /** Monotonic times of this node (ms). */
  readonly readAt: number;
  readonly validUntil: number;
}

/** Converts the expiry to the monotonic clock, because the clock of this node may differ from `storeNow` (ms since 1970). */
export const cacheToken = (token: TokenRecord, readAt: number, storeNow: number): CachedToken => ({
  token,
  readAt,
  validUntil: readAt + (token.expiresAt ?? Infinity) - storeNow,
});

/** Returns whether a reply may be used. A `stale` one counts only while the store is unavailable, because it can hide a revocation. */
export function rateCachedToken({ readAt }: CachedToken, now: number): 'fresh' | 'stale' | 'unusable' {
  if (now - readAt < freshMs) return 'fresh';
  return now - readAt < staleMs ? 'stale' : 'unusable';
}

/** Returns the state of a token at the monotonic time `now`. */
export const getTokenState = ({ token, validUntil }: CachedToken, now: number): TokenRecord['state'] =>
  token.state === 'valid' && now >= validUntil ? 'expired' : token.state;

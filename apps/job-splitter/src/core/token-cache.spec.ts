import type { TokenRecord } from '@das/contracts';
import { cacheToken, getTokenState, rateCachedToken } from './token-cache.js';

const readAt = 5_000;
const storeNow = 1_000_000;
const cache = (token: Partial<TokenRecord>) => cacheToken(token as TokenRecord, readAt, storeNow);

it.each([
  [59_999, 'fresh'],
  [60_000, 'stale'],
  [599_999, 'stale'],
  [600_000, 'unusable'],
])('rates a reply that is %i ms old as %s', (ageMs, rating) => {
  expect(rateCachedToken(cache({}), readAt + ageMs)).toBe(rating);
});

it.each<[Partial<TokenRecord>, number, TokenRecord['state']]>([
  [{ state: 'valid' }, 1e12, 'valid'],
  [{ state: 'valid', expiresAt: storeNow + 100 }, 99, 'valid'],
  [{ state: 'valid', expiresAt: storeNow + 100 }, 100, 'expired'],
  [{ state: 'expired' }, 0, 'expired'],
  [{ state: 'revoked', expiresAt: storeNow + 100 }, 100, 'revoked'],
])('gives the token %j after %i ms the state %s', (token, ageMs, state) => {
  expect(getTokenState(cache(token), readAt + ageMs)).toBe(state);
});

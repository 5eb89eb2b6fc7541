import { type StoredToken, createClusterToken, requireAdmin, toTokenRecord } from './token-rules.js';

const now = 1_000;
const createToken = (change: Partial<StoredToken>) => toTokenRecord({ ...createClusterToken(0), ...change }, now);

it.each<[Partial<StoredToken>, string]>([
  [{}, 'valid'],
  [{ expiresAt: now + 1 }, 'valid'],
  [{ expiresAt: now }, 'expired'],
  [{ expiresAt: now, revokedAt: 0 }, 'revoked'],
])('gives a token with %j the state %s', (change, state) => expect(createToken(change).state).toBe(state));

it.each<Partial<StoredToken>>([{ expiresAt: now }, { revokedAt: 0 }, { scopes: ['operate', 'folders'] }])(
  'does not take a token with %j as that of an admin',
  (change) => expect(() => requireAdmin(createToken(change))).toThrow('the scope admin'),
);

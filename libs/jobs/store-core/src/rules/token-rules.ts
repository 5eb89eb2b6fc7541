import { Fault, type RequestOf, type TokenRecord, clusterToken, type createToken, hasScope } from '@das/contracts';

/** A token as an adapter keeps it. Its state depends on the time. */
export type StoredToken = Omit<TokenRecord, 'state'>;

/** Returns a token with its state at the time `now` (ms since 1970). */
export function toTokenRecord(token: StoredToken, now: number): TokenRecord {
  if (token.revokedAt !== undefined) return { ...token, state: 'revoked' };
  return { ...token, state: token.expiresAt !== undefined && token.expiresAt <= now ? 'expired' : 'valid' };
}

/**
 * Returns the user whose token a request has proved.
 * @throws Fault UNAUTHORIZED unless it is a valid token with the scope admin.
 */
export function requireAdmin(proved: TokenRecord | undefined): string {
  if (proved?.state === 'valid' && hasScope(proved.scopes, 'admin')) return proved.user;
  throw new Fault('UNAUTHORIZED', 'the store accepts this request only with a valid token that has the scope admin', {
    hint: 'run the command on the machine on which das up created the cluster',
  });
}

/** Returns the token that a request creates. */
export function createStoredToken(request: RequestOf<typeof createToken>, createdBy: string, now: number): StoredToken {
  const { id, user, scopes, note, usesLeft, nodeRole, natsKey, validMs } = request;
  const expiresAt = validMs === undefined ? undefined : now + validMs;
  return { id, user, scopes, note, usesLeft, nodeRole, natsKey, createdBy, createdAt: now, expiresAt };
}

/** Returns the row of the cluster's token. */
export const createClusterToken = (now: number): StoredToken => ({
  ...clusterToken,
  note: 'the token of the cluster',
  createdBy: clusterToken.user,
  createdAt: now,
});

/** @throws Fault REQUEST_INVALID for the cluster's token, because the nodes that have its file would still accept it. */
export function checkRevocable(id: string): void {
  if (id !== clusterToken.id) return;
  throw new Fault('REQUEST_INVALID', 'the token of the cluster cannot be revoked', {
    hint: 'to replace it, run das down, das cluster rotate-keys all and das up',
  });
}

/** Returns the fault for a new token whose ID or hash belongs to another token. */
export const createTokenTakenFault = (id: string): Fault =>
  new Fault('REQUEST_INVALID', `another token has the ID ${id} or the same secret`, { hint: 'repeat the command' });

/** Returns the fault for a new token with the key of a node. Revoking that token would cut the node off. */
export const createNodeKeyFault = (node: string): Fault =>
  new Fault('REQUEST_INVALID', `this NATS key belongs to the node ${node}, so no token can have it`, {
    hint: `to revoke the node, run das node remove ${node}`,
  });

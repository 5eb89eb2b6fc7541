import { type TokenRecord, clusterToken, listedTokensMax } from '@das/contracts';
import {
  checkRevocable,
  createClusterToken,
  createNodeKeyFault,
  createStoredToken,
  createTokenTakenFault,
  requireAdmin,
  toTokenRecord,
} from '../../rules/token-rules.js';
import type { MemoryContext, MemoryOperation } from './data.js';

export function read({ data, clock }: MemoryContext, key: { hash: string } | { id: string }): TokenRecord | undefined {
  const row = 'id' in key ? data.tokens.get(key.id) : [...data.tokens.values()].find(({ hash }) => hash === key.hash);
  return row && toTokenRecord(row.token, clock.now());
}

function change({ data }: MemoryContext, id: string, times: { usedAt: number } | { revokedAt: number }): void {
  const row = data.tokens.get(id);
  if (row !== undefined) data.tokens.set(id, { ...row, token: { ...row.token, ...times } });
}

export function setClusterToken({ data, clock }: MemoryContext, hash: string): void {
  data.tokens.set(clusterToken.id, { hash, token: createClusterToken(clock.now()) });
}

export const findToken: MemoryOperation<'findToken'> = (context, key) => {
  const token = read(context, key);
  const now = context.clock.now();
  if (token?.state === 'valid') change(context, token.id, { usedAt: now });
  return { token, now };
};

export const createToken: MemoryOperation<'createToken'> = (context, request) => {
  const { data, clock } = context;
  const { id, hash, tokenHash } = request;
  const admin = requireAdmin(read(context, { hash: tokenHash }));
  const node = data.nodes.get(request.natsKey ?? '');
  if (node !== undefined) throw createNodeKeyFault(node.name);
  if (!data.tokens.has(id) && read(context, { hash }) === undefined)
    data.tokens.set(id, { hash, token: createStoredToken(request, admin, clock.now()) });
  const token = read(context, { hash });
  if (token?.id !== id) throw createTokenTakenFault(id);
  return { token };
};

export const listTokens: MemoryOperation<'listTokens'> = ({ data, clock }) => {
  const all = [...data.tokens.values()].map(({ token }) => toTokenRecord(token, clock.now()));
  all.sort((a, b) => Number(b.state === 'valid') - Number(a.state === 'valid') || b.createdAt - a.createdAt);
  return { tokens: all.slice(0, listedTokensMax), more: all.length > listedTokensMax };
};

export const revokeToken: MemoryOperation<'revokeToken'> = (context, { tokenHash, id }) => {
  requireAdmin(read(context, { hash: tokenHash }));
  checkRevocable(id);
  const before = read(context, { id });
  const isFirst = before !== undefined && before.state !== 'revoked';
  if (isFirst) change(context, id, { revokedAt: context.clock.now() });
  return { token: read(context, { id }), isFirst };
};

import { sessionLimits } from '@das/contracts';
import type { MemoryOperation } from './data.js';
import { read as readToken } from './tokens.js';

export const findSession: MemoryOperation<'findSession'> = (context, { hash }) => {
  const row = context.data.sessions.get(hash);
  if (row === undefined) return {};
  const token = readToken(context, { hash: row.tokenHash });
  const leftMs = row.expiresAt - context.clock.now();
  return token?.state === 'valid' && leftMs > 0 ? { session: { tokenId: token.id, leftMs } } : {};
};

export const startSession: MemoryOperation<'startSession'> = (context, { hash, tokenHash, validMs }) => {
  const { sessions } = context.data;
  const others = [...sessions].filter(([key, row]) => row.tokenHash === tokenHash && key !== hash);
  others.sort(([, a], [, b]) => b.expiresAt - a.expiresAt);
  for (const [key] of others.slice(sessionLimits.perTokenMax - 1)) sessions.delete(key);
  if (!sessions.has(hash) && readToken(context, { hash: tokenHash }))
    sessions.set(hash, { tokenHash, expiresAt: context.clock.now() + validMs });
  return findSession(context, { hash });
};

export const redeemTicket: MemoryOperation<'redeemTicket'> = (context, { ticket, hash }) => {
  const { sessions } = context.data;
  const now = context.clock.now();
  const row = sessions.get(ticket);
  sessions.delete(ticket);
  if (row && row.expiresAt > now) sessions.set(hash, { ...row, expiresAt: now + sessionLimits.sessionMs });
  return findSession(context, { hash });
};

export const endSessions: MemoryOperation<'endSessions'> = ({ data }, { hash }) => {
  if (hash === 'all') data.sessions.clear();
  else data.sessions.delete(hash);
  return {};
};

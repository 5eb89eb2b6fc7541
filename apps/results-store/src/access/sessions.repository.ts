import { sessionLimits } from '@das/contracts';
import type { Query } from '../database/database.service.js';
import { inline, nowMs, sql } from '../database/sql.js';
import type { StoreOperation } from '../operations/operation.js';
import { isValid, toStored } from './tokens.repository.js';

/** A session names its token by the hash. The cluster's token keeps its ID when it is replaced, and its sessions must end then. */
async function readSession(query: Query, hash: string) {
  const [session] = await query<{ tokenId: string; leftMs: number }>(
    sql`select tokens.id as "tokenId", ends_at - ${nowMs} as "leftMs" from sessions join tokens on tokens.hash = token_hash
      where sessions.hash = ${toStored(hash)} and ends_at > ${nowMs} and ${isValid}`,
  );
  return { session };
}

export const findSession: StoreOperation<'findSession'> = (db, { hash }) => readSession(db.query, hash);

/** Also deletes the expired rows. The table has only the sign-ins of 12 hours, so it needs no index for that. */
export const startSession: StoreOperation<'startSession'> = (db, { hash, tokenHash, validMs }) =>
  db.runTransaction(async (query) => {
    await query(
      sql`delete from sessions where ends_at <= ${nowMs} or hash in (
        select hash from sessions where token_hash = ${toStored(tokenHash)} and hash <> ${toStored(hash)}
        order by ends_at desc offset ${inline(sessionLimits.perTokenMax - 1)})`,
    );
    await query(
      sql`insert into sessions (hash, token_hash, ends_at)
        select ${toStored(hash)}, hash, ${nowMs} + ${validMs} from tokens where hash = ${toStored(tokenHash)} on conflict do nothing`,
    );
    return readSession(query, hash);
  });

export const redeemTicket: StoreOperation<'redeemTicket'> = (db, { ticket, hash }) =>
  db.runTransaction(async (query) => {
    await query(
      sql`update sessions set hash = ${toStored(hash)}, ends_at = ${nowMs} + ${inline(sessionLimits.sessionMs)}
        where hash = ${toStored(ticket)} and ends_at > ${nowMs}`,
    );
    return readSession(query, hash);
  });

export const endSessions: StoreOperation<'endSessions'> = (db, { hash }) =>
  db.runTransaction(async (query) => {
    await query(hash === 'all' ? sql`delete from sessions` : sql`delete from sessions where hash = ${toStored(hash)}`);
    return {};
  });

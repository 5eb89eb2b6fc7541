import {
  type ReplyOf,
  type RequestOf,
  type endSessions,
  type findSession,
  type redeemTicket,
  sessionLimits,
  type startSession,
} from '@das/contracts';
import { Injectable } from '@nestjs/common';
import { Database, type Query } from '../database/database.service.js';
import { inline, nowMs, sql } from '../database/sql.js';
import { SessionEntity } from './session.entity.js';
import { isValid, toStored } from './tokens.repository.js';

/** Stores the sessions of browsers, and the tickets that start them. */
@Injectable()
export class SessionsRepository {
  constructor(private readonly db: Database) {}

  findSession({ hash }: RequestOf<typeof findSession>): Promise<ReplyOf<typeof findSession>> {
    return readSession(this.db.query, hash);
  }

  /** Also deletes the expired rows. The table has only the sign-ins of 12 hours, so it needs no index for that. */
  startSession({ hash, tokenHash, validMs }: RequestOf<typeof startSession>): Promise<ReplyOf<typeof startSession>> {
    return this.db.runTransaction(async (query) => {
      await query(
        sql`delete from sessions where ends_at <= ${nowMs} or hash in (
        select hash from sessions where token_hash = ${toStored(tokenHash)} and hash <> ${toStored(hash)}
        order by ends_at desc offset ${inline(sessionLimits.perTokenMax - 1)})`,
      );
      await query(
        sql`insert into sessions (hash, token_hash, ends_at)
        select ${toStored(hash)}::bytea, hash, ${nowMs} + ${validMs} from tokens where hash = ${toStored(tokenHash)} on conflict do nothing`,
      );
      return readSession(query, hash);
    });
  }

  redeemTicket({ ticket, hash }: RequestOf<typeof redeemTicket>): Promise<ReplyOf<typeof redeemTicket>> {
    return this.db.runTransaction(async (query) => {
      await query(
        sql`update sessions set hash = ${toStored(hash)}, ends_at = ${nowMs} + ${inline(sessionLimits.sessionMs)}
        where hash = ${toStored(ticket)} and ends_at > ${nowMs}`,
      );
      return readSession(query, hash);
    });
  }

  endSessions({ hash }: RequestOf<typeof endSessions>): Promise<ReplyOf<typeof endSessions>> {
    return this.db.runEntityTransaction(async (entities) => {
      if (hash === 'all') await entities.deleteAll(SessionEntity);
      else await entities.delete(SessionEntity, { hash: toStored(hash) });
      return {};
    });
  }
}

/** A session names its token by the hash. The cluster's token keeps its ID when it is replaced, and its sessions must end then. */
async function readSession(query: Query, hash: string) {
  const [session] = await query<{ tokenId: string; leftMs: number }>(
    sql`select tokens.id as "tokenId", ends_at - ${nowMs} as "leftMs" from sessions join tokens on tokens.hash = token_hash
      where sessions.hash = ${toStored(hash)} and ends_at > ${nowMs} and ${isValid}`,
  );
  return { session };
}

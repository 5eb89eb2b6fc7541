import { createHash } from 'node:crypto';
import {
  type NodeRole,
  type ReplyOf,
  type RequestOf,
  type TokenRecord,
  type TokenScope,
  clusterToken,
  type createToken,
  type findToken,
  type listTokens,
  listedTokensMax,
  type revokeToken,
} from '@das/contracts';
import {
  type StoredToken,
  checkRevocable,
  createClusterToken,
  createNodeKeyFault,
  createStoredToken,
  createTokenTakenFault,
  requireAdmin,
  toTokenRecord,
} from '@das/store-core';
import { Injectable } from '@nestjs/common';
import { IsNull } from 'typeorm';
import { Database, type Query } from '../database/database.service.js';
import { type Sql, nowMs, sql } from '../database/sql.js';
import { TokenEntity } from './token.entity.js';

type Row = TokenEntity & { readonly now: number };

/** The condition for a token that is neither revoked nor expired. */
export const isValid = sql`(revoked_at is null and (expires_at is null or expires_at > ${nowMs}))`;
/** Requests prove a token with its hash. The table has the hash of that hash, so a backup contains no token hash. */
export const toStored = (hash: string): Buffer => createHash('sha256').update(hash, 'hex').digest();
const hasHash = (hash: string): Sql => sql`hash = ${toStored(hash)}`;

/** Stores the tokens of users, and invitations. */
@Injectable()
export class TokensRepository {
  constructor(private readonly db: Database) {}

  async findToken(key: RequestOf<typeof findToken>): Promise<ReplyOf<typeof findToken>> {
    const found = await read(this.db.query, 'id' in key ? sql`id = ${key.id}` : hasHash(key.hash));
    // The reply does not wait for this write, so that a missing standby cannot keep users from reading.
    if (found.token?.state === 'valid')
      this.db
        .query(
          sql`update tokens set used_at = ${nowMs} where id in (select id from tokens where id = ${found.token.id} for update skip locked)`,
        )
        .catch(() => undefined);
    return found;
  }

  createToken(request: RequestOf<typeof createToken>): Promise<ReplyOf<typeof createToken>> {
    return this.db.runTransaction(async (query) => {
      const { token: proved, now } = await read(query, hasHash(request.tokenHash));
      const created = createStoredToken(request, requireAdmin(proved), now);
      const [node] = await query<{ name: string }>(
        sql`select name from nodes where nats_key = ${request.natsKey ?? null}`,
      );
      if (node !== undefined) throw createNodeKeyFault(node.name);
      await query(sql`${toInsert(created, request.hash, sql`${now}`)} on conflict do nothing`);
      const { token } = await read(query, hasHash(request.hash));
      if (token?.id !== request.id) throw createTokenTakenFault(request.id);
      return { token };
    });
  }

  async listTokens(): Promise<ReplyOf<typeof listTokens>> {
    const rows = await this.db.withEntityManager((entities) =>
      entities
        .createQueryBuilder(TokenEntity, 'token')
        .select('*')
        .addSelect(nowMs.text, 'now')
        .orderBy(isValid.text, 'DESC')
        .addOrderBy('created_at', 'DESC')
        .limit(listedTokensMax + 1)
        .getRawMany<Row>(),
    );
    return { tokens: rows.slice(0, listedTokensMax).map(toRecord), more: rows.length > listedTokensMax };
  }

  revokeToken({ tokenHash, id }: RequestOf<typeof revokeToken>): Promise<ReplyOf<typeof revokeToken>> {
    return this.db.runEntityTransaction(async (entities, query) => {
      requireAdmin((await read(query, hasHash(tokenHash))).token);
      checkRevocable(id);
      const { affected } = await entities.update(
        TokenEntity,
        { id, revoked_at: IsNull() },
        { revoked_at: () => nowMs.text },
      );
      return { token: (await read(query, sql`id = ${id}`)).token, isFirst: affected === 1 };
    });
  }

  /** Stores the hash of the cluster's token, and replaces an earlier one. */
  async setClusterToken(hash: string): Promise<void> {
    // Most starts find the same token. They do not write, so they do not wait for a standby.
    if ((await read(this.db.query, hasHash(hash))).token !== undefined) return;
    const insert = toInsert(createClusterToken(0), hash, nowMs);
    await this.db.runTransaction(async (query) => {
      await query(sql`select 1 from tokens where id = ${clusterToken.id} for update`);
      await query(sql`${insert} on conflict do nothing`);
      await query(sql`update tokens set hash = ${toStored(hash)} where id = ${clusterToken.id}`);
    });
  }
}

const toRecord = (row: Row): TokenRecord =>
  toTokenRecord(
    {
      id: row.id,
      user: row.user_name,
      scopes: row.scopes.split(',') as TokenScope[],
      note: row.note,
      usesLeft: row.uses_left ?? undefined,
      nodeRole: (row.node_role ?? undefined) as NodeRole | undefined,
      natsKey: row.nats_key ?? undefined,
      createdBy: row.created_by,
      createdAt: row.created_at,
      expiresAt: row.expires_at ?? undefined,
      usedAt: row.used_at ?? undefined,
      revokedAt: row.revoked_at ?? undefined,
    },
    row.now,
  );

/** Returns the token with this hash, and the time of the database. */
export const readToken = (query: Query, hash: string) => read(query, hasHash(hash));

async function read(query: Query, condition: Sql): Promise<{ token: TokenRecord | undefined; now: number }> {
  const [row] = await query<Row>(
    sql`select tokens.*, now from (select ${nowMs} as now) as clock left join tokens on ${condition}`,
  );
  return { token: row?.id ? toRecord(row) : undefined, now: row?.now ?? 0 };
}

const toInsert = (token: StoredToken, hash: string, createdAt: Sql): Sql =>
  sql`insert into tokens (id, hash, user_name, scopes, note, uses_left, node_role, created_by, created_at, expires_at, nats_key)
    values (${token.id}, ${toStored(hash)}, ${token.user}, ${token.scopes.join()}, ${token.note}, ${token.usesLeft ?? null},
      ${token.nodeRole ?? null}, ${token.createdBy}, ${createdAt}, ${token.expiresAt ?? null}, ${token.natsKey ?? null})`;

import {
  type NodeRow,
  type RegisteredNode,
  type ReplyOf,
  type RequestOf,
  type admitNode,
  type findNode,
  type listNodeRows,
  type registerNode,
  type removeNode,
  type reportNode,
  type retireNodes,
  takePage,
} from '@das/contracts';
import {
  type StoredReport,
  addInstanceReport,
  checkRegistration,
  checkRemoval,
  decideAdmission,
  isTemporary,
  deriveInstanceStates,
  requireAdmin,
  toInvitation,
} from '@das/store-core';
import { Injectable } from '@nestjs/common';
import { Any, type EntityManager, IsNull, Not, Raw } from 'typeorm';
import { TokenEntity } from '../access/token.entity.js';
import { readToken } from '../access/tokens.repository.js';
import { Database, type Query } from '../database/database.service.js';
import { inline, nowMs, sql } from '../database/sql.js';
import { NodeEntity } from './node.entity.js';

/** Maximum number of nodes or keys in a reply. */
const pageRows = 1_000;

interface ReportRow {
  readonly report: StoredReport | null;
  readonly now: number;
}

/** Stores the nodes of a secured cluster, with their roles and keys. */
@Injectable()
export class NodesRepository {
  constructor(private readonly db: Database) {}

  /**
   * Runs a change of the broker's account while no other store runs one. Each change replaces the whole account, so it could otherwise undo
   * a revocation. The change can run twice. @throws the errors of `change`; Fault STORE_UNAVAILABLE.
   */
  changeAccountAlone<T>(change: () => Promise<T>): Promise<T> {
    return this.db.runTransaction(async (query) => {
      await query(sql`select pg_advisory_xact_lock(hashtextextended('account of the broker', 0)),
        set_config('idle_in_transaction_session_timeout', '1min', true)`);
      return change();
    });
  }

  async findNode({ name }: RequestOf<typeof findNode>): Promise<ReplyOf<typeof findNode>> {
    return {
      node: await this.db.withEntityManager((entities) => readNode(entities, name)),
    };
  }

  registerNode(node: RequestOf<typeof registerNode>): Promise<ReplyOf<typeof registerNode>> {
    return this.db.runEntityTransaction(async (entities) => {
      const { name, role, natsKey } = node;
      await lockNodes(entities);
      checkRegistration(await readNode(entities, name));
      await entities.delete(NodeEntity, { name, nats_key: Not(natsKey), removed_at: IsNull() });
      await entities.upsert(NodeEntity, { name, role, nats_key: natsKey, removed_at: null }, ['nats_key']);
      return {};
    });
  }

  admitNode({
    name,
    natsKey,
    hash,
    permit,
    isDryRun,
    isServer,
  }: RequestOf<typeof admitNode>): Promise<ReplyOf<typeof admitNode>> {
    return this.db.runEntityTransaction(async (entities, query) => {
      if (!isDryRun) await lockNodes(entities);
      const { token, now } = await readToken(query, hash);
      const row = await entities.findOneBy(NodeEntity, { nats_key: natsKey });
      const earlier = row
        ? {
            name: row.name,
            invitation: row.invitation ?? undefined,
            joinedAt: row.joined_at ?? undefined,
            isRemoved: row.removed_at !== null,
          }
        : undefined;
      const facts = { invitation: toInvitation(token), holder: await readNode(entities, name), earlier };
      const { invitation, isRepeated } = decideAdmission({ name, natsKey, isServer }, facts, now);
      const { id, role } = invitation;
      if (isRepeated || isDryRun) return { role };
      await entities.update(TokenEntity, { id }, { uses_left: () => 'uses_left - 1', used_at: now });
      if (isServer) await entities.delete(NodeEntity, { name, removed_at: IsNull() });
      const joined = { nats_key: natsKey, name, role, invitation: id, joined_at: now, seen_at: now };
      const terms = { permit: permit ?? null, temporary: isTemporary(permit) ? 'valid' : null };
      await entities.upsert(NodeEntity, { ...joined, ...terms }, ['nats_key']);
      return { role };
    });
  }

  removeNode({ name, tokenHash }: RequestOf<typeof removeNode>): Promise<ReplyOf<typeof removeNode>> {
    return this.db.runEntityTransaction(async (entities, query) => {
      await lockNodes(entities);
      const { token, now } = await readToken(query, tokenHash);
      requireAdmin(token);
      // Postgres sorts the row without a removal first.
      const newest = await entities.findOne(NodeEntity, { where: { name }, order: { removed_at: 'DESC' } });
      const role = checkRemoval(name, newest?.role as RegisteredNode['role'] | undefined);
      if (role === 'authority') await entities.delete(NodeEntity, newest!.nats_key);
      else await entities.update(NodeEntity, newest!.nats_key, { removed_at: now, temporary: null });
      // The machine still knows its invitation, and could join again with a new key.
      if (newest?.invitation)
        await entities.update(TokenEntity, { id: newest.invitation, revoked_at: IsNull() }, { revoked_at: now });
      const removed = await entities.findBy(NodeEntity, { removed_at: Not(IsNull()), temporary: IsNull() });
      const wasRemoved = newest!.removed_at !== null && newest!.temporary === null;
      return { role, revokedKeys: removed.map((node) => node.nats_key), ...(wasRemoved && { wasRemoved }) };
    });
  }

  reportNode({ service, ...request }: RequestOf<typeof reportNode>): Promise<ReplyOf<typeof reportNode>> {
    if (service === undefined) return saveReport((statement) => this.db.query(statement), request);
    return this.db.runEntityTransaction(async (_, query) => {
      const [row] = await query<ReportRow>(sql`select report, ${nowMs} as now from nodes
        where name = ${request.node} and removed_at is null for update`);
      if (row === undefined) return { isListed: false };
      const report = addInstanceReport(row.report ?? undefined, service, request.report, row.now);
      return saveReport(query, { ...request, report });
    });
  }

  async listNodeRows({ after = '' }: RequestOf<typeof listNodeRows>): Promise<ReplyOf<typeof listNodeRows>> {
    const rows = await this.db
      .query<ReportRow>(sql`select name, role, id, invitation, permit, report, seen_at as "seenAt", ${nowMs} as now from nodes
    where removed_at is null and name collate "C" > ${after} order by name collate "C" limit ${inline(pageRows + 1)}`);
    const nodes = rows.map(({ report, now, ...row }) => ({
      ...(Object.fromEntries(Object.entries(row).filter(([, value]) => value !== null)) as NodeRow),
      ...deriveInstanceStates(report ?? undefined, now),
    }));
    const { entries, ...position } = takePage(nodes, ({ name }) => name, { limit: pageRows });
    return { nodes: entries, ...position };
  }

  retireNodes({ silentMs, revoked, name }: RequestOf<typeof retireNodes>): Promise<ReplyOf<typeof retireNodes>> {
    return this.db.withEntityManager(async (entities) => {
      const valid = { temporary: 'valid' };
      if (revoked.length > 0)
        await entities.update(NodeEntity, { ...valid, nats_key: Any(revoked) }, { temporary: 'revoked' });
      if (silentMs !== undefined) {
        const seen_at = Raw((column) => `${column} <= ${nowMs.text} - :silentMs`, { silentMs });
        await entities.update(
          NodeEntity,
          { ...valid, removed_at: IsNull(), seen_at },
          { removed_at: () => nowMs.text },
        );
      }
      const ended = await entities.find(NodeEntity, {
        select: { nats_key: true },
        where: { ...valid, removed_at: Not(IsNull()), ...(name !== undefined && { name }) },
        take: pageRows,
      });
      return { keys: ended.map((node) => node.nats_key) };
    });
  }
}

/** A node repeats its report, so the commit waits neither for the disk nor for a standby. */
async function saveReport(
  query: Query,
  { node, id, report }: RequestOf<typeof reportNode>,
): Promise<ReplyOf<typeof reportNode>> {
  const rows = await query(sql`update nodes set report = ${JSON.stringify(report)}, seen_at = ${nowMs},
      id = case when id = ${id} then id
        when exists (select from nodes where id = ${id} and removed_at is null) then id else coalesce(${id}, id) end,
      removed_at = case when temporary = 'valid' and ${report.hasLeft === true} then ${nowMs} end
    where name = ${node} and removed_at is null returning set_config('synchronous_commit', 'off', true)`);
  return { isListed: rows.length > 0 };
}

async function readNode(entities: EntityManager, name: string): Promise<RegisteredNode | undefined> {
  const row = await entities.findOneBy(NodeEntity, { name, removed_at: IsNull() });
  return row ? ({ name, role: row.role, natsKey: row.nats_key } as RegisteredNode) : undefined;
}

/** Nodes rarely change, so all changes take turns. Reads do not wait. */
const lockNodes = (entities: EntityManager): Promise<unknown> => entities.query('lock table nodes in exclusive mode');

import { type NodeRow, type RegisteredNode, takePage } from '@das/contracts';
import {
  checkRegistration,
  checkRemoval,
  decideAdmission,
  isTemporary,
  requireAdmin,
  toInvitation,
} from '@das/store-core';
import { type EntityManager, IsNull, Not } from 'typeorm';
import { NodeEntity } from '../entities.js';
import { inline, nowMs, sql } from '../database/sql.js';
import { readToken } from '../access/tokens.repository.js';
import type { StoreOperation } from '../operations/operation.js';

/** Maximum number of nodes or keys in a reply. */
const pageRows = 1_000;

async function readNode(entities: EntityManager, name: string): Promise<RegisteredNode | undefined> {
  const row = await entities.findOneBy(NodeEntity, { name, removed_at: IsNull() });
  return row ? ({ name, role: row.role, natsKey: row.nats_key } as RegisteredNode) : undefined;
}

/** Nodes change seldom, so all changes take turns. Reads do not wait. */
const lockNodes = (entities: EntityManager): Promise<unknown> => entities.query('lock table nodes in exclusive mode');

export const registerNode: StoreOperation<'registerNode'> = (db, node) =>
  db.changeEntities(async (entities) => {
    const { name, role, natsKey } = node;
    await lockNodes(entities);
    checkRegistration(await readNode(entities, name));
    await entities.delete(NodeEntity, { name, nats_key: Not(natsKey), removed_at: IsNull() });
    await entities.upsert(NodeEntity, { name, role, nats_key: natsKey, removed_at: null }, ['nats_key']);
    return {};
  });

export const findNode: StoreOperation<'findNode'> = async (db, { name }) => ({
  node: await db.useEntities((entities) => readNode(entities, name)),
});

export const admitNode: StoreOperation<'admitNode'> = (db, { name, natsKey, hash, permit, isDryRun, isServer }) =>
  db.changeEntities(async (entities, query) => {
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
    await query(sql`update tokens set uses_left = uses_left - 1, used_at = ${now} where id = ${id}`);
    if (isServer) await entities.delete(NodeEntity, { name, removed_at: IsNull() });
    const joined = { nats_key: natsKey, name, role, invitation: id, joined_at: now, seen_at: now };
    const terms = { permit: permit ?? null, temporary: isTemporary(permit) ? 'valid' : null };
    await entities.upsert(NodeEntity, { ...joined, ...terms }, ['nats_key']);
    return { role };
  });

export const removeNode: StoreOperation<'removeNode'> = (db, { name, tokenHash }) =>
  db.changeEntities(async (entities, query) => {
    await lockNodes(entities);
    const { token, now } = await readToken(query, tokenHash);
    requireAdmin(token);
    // Postgres sorts the row without a removal first.
    const newest = await entities.findOne(NodeEntity, { where: { name }, order: { removed_at: 'DESC' } });
    const role = checkRemoval(name, newest?.role as RegisteredNode['role'] | undefined);
    if (role === 'authority') await entities.delete(NodeEntity, newest!.nats_key);
    else await entities.update(NodeEntity, newest!.nats_key, { removed_at: now, temporary: null });
    // The machine still knows its invitation, and could join again with a new key.
    await query(
      sql`update tokens set revoked_at = ${now} where id = ${newest?.invitation ?? null} and revoked_at is null`,
    );
    const removed = await entities.findBy(NodeEntity, { removed_at: Not(IsNull()), temporary: IsNull() });
    const wasRemoved = newest!.removed_at !== null && newest!.temporary === null;
    return { role, revokedKeys: removed.map((node) => node.nats_key), ...(wasRemoved && { wasRemoved }) };
  });

/** A node repeats its report, so the commit waits neither for the disk nor for a standby. */
export const reportNode: StoreOperation<'reportNode'> = async (db, { node, id = null, report }) => {
  const rows = await db.query(sql`update nodes set report = ${JSON.stringify(report)}, seen_at = ${nowMs},
      id = case when id = ${id} then id
        when exists (select from nodes where id = ${id} and removed_at is null) then id else coalesce(${id}, id) end,
      removed_at = case when temporary = 'valid' and ${report.hasLeft === true} then ${nowMs} end
    where name = ${node} and removed_at is null returning set_config('synchronous_commit', 'off', true)`);
  return { isListed: rows.length > 0 };
};

export const listNodeRows: StoreOperation<'listNodeRows'> = async (db, { after = '' }) => {
  const rows =
    await db.query<object>(sql`select name, role, id, invitation, permit, report, seen_at as "seenAt" from nodes
    where removed_at is null and name collate "C" > ${after} order by name collate "C" limit ${inline(pageRows + 1)}`);
  const nodes = rows.map(
    (row) => Object.fromEntries(Object.entries(row).filter(([, value]) => value !== null)) as NodeRow,
  );
  const { entries, ...position } = takePage(nodes, ({ name }) => name, { limit: pageRows });
  return { nodes: entries, ...position };
};

export const retireNodes: StoreOperation<'retireNodes'> = async (db, { silentMs, revoked, name = null }) => {
  if (revoked.length > 0)
    await db.query(
      sql`update nodes set temporary = 'revoked' where temporary = 'valid' and nats_key = any(${revoked})`,
    );
  if (silentMs !== undefined)
    await db.query(sql`update nodes set removed_at = ${nowMs}
      where temporary = 'valid' and removed_at is null and seen_at <= ${nowMs} - ${silentMs}`);
  const rows = await db.query<Pick<NodeEntity, 'nats_key'>>(
    sql`select nats_key from nodes where temporary = 'valid' and removed_at is not null
      and name = coalesce(${name}, name) limit ${inline(pageRows)}`,
  );
  return { keys: rows.map((row) => row.nats_key) };
};

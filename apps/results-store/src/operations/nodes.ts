import type { RegisteredNode } from '@das/contracts';
import { checkRegistration, checkRemoval, decideAdmission, requireAdmin, toInvitation } from '@das/store';
import { type EntityManager, IsNull, Not } from 'typeorm';
import { NodeEntity } from '../database/entities.js';
import { sql } from '../database/sql.js';
import { readToken } from './access/tokens.js';
import type { StoreOperation } from './operation.js';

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
    await entities.delete(NodeEntity, { name, removed_at: IsNull() });
    await entities.upsert(NodeEntity, { name, role, nats_key: natsKey, removed_at: null }, ['nats_key']);
    return {};
  });

export const findNode: StoreOperation<'findNode'> = async (db, { name }) => ({
  node: await db.useEntities((entities) => readNode(entities, name)),
});

export const admitNode: StoreOperation<'admitNode'> = (db, { name, natsKey, hash, isTrial, isServer }) =>
  db.changeEntities(async (entities, query) => {
    if (!isTrial) await lockNodes(entities);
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
    if (isRepeated || isTrial) return { role };
    await query(sql`update tokens set uses_left = uses_left - 1, used_at = ${now} where id = ${id}`);
    if (isServer) await entities.delete(NodeEntity, { name, removed_at: IsNull() });
    await entities.upsert(NodeEntity, { nats_key: natsKey, name, role, invitation: id, joined_at: now }, ['nats_key']);
    return { role };
  });

export const removeNode: StoreOperation<'removeNode'> = (db, { name, proof }) =>
  db.changeEntities(async (entities, query) => {
    await lockNodes(entities);
    const { token, now } = await readToken(query, proof);
    requireAdmin(token);
    // Postgres sorts the row without a removal first.
    const newest = await entities.findOne(NodeEntity, { where: { name }, order: { removed_at: 'DESC' } });
    const role = checkRemoval(name, newest?.role as RegisteredNode['role'] | undefined);
    await entities.update(NodeEntity, { name, removed_at: IsNull() }, { removed_at: now });
    // The machine still knows its invitation, and could join again with a new key.
    await query(
      sql`update tokens set revoked_at = ${now} where id = ${newest?.invitation ?? null} and revoked_at is null`,
    );
    const removed = await entities.findBy(NodeEntity, { removed_at: Not(IsNull()) });
    return { role, revokedKeys: removed.map((node) => node.nats_key) };
  });

import type { RegisteredNode } from '@das/contracts';
import { checkRegistration } from '@das/store';
import { type EntityManager, IsNull } from 'typeorm';
import { NodeEntity } from '../database/entities.js';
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

import { revokedKeptMs } from '@das/contracts';
import { RevokedCredentialEntity } from '../../database/access-entities.js';
import { isOlderThan } from '../../database/sql.js';
import type { StoreOperation } from '../operation.js';

/** Also deletes the expired rows. The table has one row for each sign-in and sign-out of two days, so it needs no index for that. */
export const revokeCredential: StoreOperation<'revokeCredential'> = (db, { id, request, until }) =>
  db.changeEntities(async (entities) => {
    const revoked = entities.getRepository(RevokedCredentialEntity);
    await revoked.delete({ until: isOlderThan(revokedKeptMs) });
    await revoked.createQueryBuilder().insert().values({ id, request, until }).orIgnore().execute();
    return { isFirst: await revoked.existsBy({ id, request }) };
  });

export const checkCredential: StoreOperation<'checkCredential'> = async (db, { id }) => ({
  isRevoked: await db.useEntities((entities) => entities.existsBy(RevokedCredentialEntity, { id })),
});

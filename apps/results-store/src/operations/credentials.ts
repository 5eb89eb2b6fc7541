import { revokedKeptMs } from '@das/contracts';
import { nowMs } from '../tables/job-rows.js';
import type { StoreOperation } from './operation.js';

/** Also deletes the expired rows. The table has one row for each sign-in and sign-out of two days, so it needs no index for that. */
export const revokeCredential: StoreOperation<'revokeCredential'> = (db, { id, request, until }) =>
  db.runTransaction(async (query) => {
    await query(`delete from revoked_credentials where until < ${nowMs} - ${revokedKeptMs}`);
    // The update changes nothing. It makes the statement return the row of an earlier request.
    const [row] = await query<{ request: string }>(
      `insert into revoked_credentials (id, request, until) values ($1, $2, $3)
       on conflict (id) do update set id = excluded.id returning request`,
      [id, request, until],
    );
    return { isFirst: row?.request === request };
  });

export const checkCredential: StoreOperation<'checkCredential'> = async (db, { id }) => {
  const rows = await db.query('select 1 from revoked_credentials where id = $1', [id], 'check-credential');
  return { isRevoked: rows.length > 0 };
};

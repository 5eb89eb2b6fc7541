import type { Migration } from '../migration.js';

/**
 * The only row identifies the database, and each restore renews it. If 0.3.0 has upgraded a database that already had jobs, the row can be
 * missing until the first restore.
 */
export const databaseIdentity: Migration = {
  name: 'DatabaseIdentity_1798761600000',
  statements: [
    'create table database_identity (id text primary key)',
    'insert into database_identity values (gen_random_uuid())',
  ],
};

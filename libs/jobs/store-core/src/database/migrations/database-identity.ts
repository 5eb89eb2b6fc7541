import type { Migration } from '../migration.js';

/** The only row identifies the database, and each restore renews it. The restore of an older backup creates the table before its migration. */
export const identityTableSql = 'create table if not exists database_identity (id text primary key)';

export const databaseIdentity: Migration = {
  name: 'DatabaseIdentity_1798761600000',
  statements: [
    identityTableSql,
    // The notes of existing jobs name no identity, so their database has none until it is restored.
    `insert into database_identity select gen_random_uuid()
      where not exists (select from database_identity) and not exists (select from jobs)`,
  ],
};

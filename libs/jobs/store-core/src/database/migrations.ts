import type { Migration } from './migration.js';
import { databaseIdentity } from './migrations/database-identity.js';
import { endedJobs } from './migrations/ended-jobs.js';
import { initial } from './migrations/initial.js';
import { logOnlyJobs } from './migrations/log-only-jobs.js';
import { readableSchema } from './migrations/readable-schema.js';
import { standardNames } from './migrations/standard-names.js';

/** Migrations in order. Each runs once per database. Never change a released migration; append a new one. */
export const migrations: readonly Migration[] = [
  initial,
  databaseIdentity,
  endedJobs,
  standardNames,
  readableSchema,
  logOnlyJobs,
];

/** The table in which TypeORM records the migrations that have run. */
export const migrationsTable = 'das_migrations';

/** A table that exists from the first to the last step of a restore. No node and no command may use a database that has it. */
export const unfinishedRestore = {
  table: 'das_unfinished_restore',
  message: 'the restore of this database has not finished',
  hint: 'if it was interrupted, repeat `das cluster restore` with a new home and an empty database',
} as const;

import type { Migration } from './migration.js';
import { checkpoints } from './migrations/checkpoints.js';
import { consumerGroups } from './migrations/consumer-groups.js';
import { databaseIdentity } from './migrations/database-identity.js';
import { deletedRetries } from './migrations/deleted-retries.js';
import { endedJobs } from './migrations/ended-jobs.js';
import { initial } from './migrations/initial.js';
import { jobMetrics } from './migrations/job-metrics.js';
import { logOnlyJobs } from './migrations/log-only-jobs.js';
import { manyJobs } from './migrations/many-jobs.js';
import { places } from './migrations/places.js';
import { readableSchema } from './migrations/readable-schema.js';
import { redeliveries } from './migrations/redeliveries.js';
import { repeats } from './migrations/repeats.js';
import { setAsideJobs } from './migrations/set-aside-jobs.js';
import { tenants } from './migrations/tenants.js';

/** Migrations in order. Each runs once per database. Never change a released migration; append a new one. */
export const migrations: readonly Migration[] = [
  initial,
  databaseIdentity,
  endedJobs,
  // This one has nothing left to do. Databases and backups of 0.3.0 have recorded its name, so it must stay.
  { name: 'StandardNames_1799020800000', statements: [] },
  readableSchema,
  logOnlyJobs,
  consumerGroups,
  jobMetrics,
  manyJobs,
  repeats,
  setAsideJobs,
  places,
  tenants,
  deletedRetries,
  redeliveries,
  checkpoints,
];

/** Returns whether the migrations that have run on a database stop before the last one of 0.3.0. A new database has run none. */
export const isBeforeOldestRelease = (executed: readonly string[]): boolean =>
  executed.length > 0 && !executed.includes(readableSchema.name);

/** The error for such a database, or for its backup. Only 0.3.0 can convert them (ADR 19). */
export const describeOldTables = (holder: string) => ({
  message: `${holder} has the tables of a version before 0.3.0, which this version cannot convert`,
  hint: 'nothing was changed; install DAS Node 0.3.0, and start the cluster once with this data. Then install this version again. For a backup, restore it with 0.3.0 first, and make a new one',
});

/** The table in which TypeORM records the migrations that have run. */
export const migrationsTable = 'das_migrations';

/** A table that exists from the first to the last step of a restore. No node and no command may use a database that has it. */
export const unfinishedRestore = {
  table: 'das_unfinished_restore',
  message: 'the restore of this database has not finished',
  hint: 'if it was interrupted, repeat `das cluster restore` with a new home and an empty database',
} as const;

/** The schema and the URL of the Postgres database. The results-store and backups share them. */
export * from './database/connect-hints.js';
export * from './database/current-time.js';
export * from './database/database-client.js';
export * from './database/database-hosts.js';
export type * from './database/migration.js';
export * from './database/migrations.js';
export { endedJobsInsertSql } from './database/migrations/ended-jobs.js';

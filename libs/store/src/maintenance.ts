/** Backups of a cluster. They have their own entry point, because they load the driver of Postgres and `tar`. */
export { writeBackup } from './maintenance/write-backup.js';
export { checkBackup, raiseFences, restoreBackup } from './maintenance/restore-backup.js';
export { type Reseal, replaceStoredSecrets } from './maintenance/replace-secrets.js';
export { checkClusterIsStopped, keepExpiredJobs, listAccess } from './maintenance/stopped-cluster.js';
export { copyDatabase, copyObjectsIntoDatabase } from './maintenance/copy.js';
export { countStoredJobs, useDatabase } from './maintenance/session.js';

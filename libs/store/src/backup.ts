/** Backups of a cluster. They have their own entry point, because they load the driver of Postgres and `tar`. */
export { writeBackup } from './backup/write-backup.js';
export { checkBackup, raiseFences, restoreBackup } from './backup/restore-backup.js';
export { type Reseal, replaceStoredSecrets } from './backup/replace-secrets.js';
export { checkClusterIsStopped, keepExpiredJobs, listAccess } from './backup/stopped-cluster.js';
export { copyDatabase, copyObjectsIntoDatabase } from './backup/copy.js';
export { countStoredJobs, useDatabase } from './backup/session.js';

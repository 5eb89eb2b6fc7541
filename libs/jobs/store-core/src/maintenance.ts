/** Backups, and other work on the database outside of the nodes. This entry point loads the driver of Postgres and `tar`. */
export { copyObjectsIntoDatabase } from './maintenance/copy-objects.js';
export { type Manifest, type NetworkSettings, keptSettings } from './maintenance/manifest.js';
export { markRestored } from './maintenance/mark-restored.js';
export { copyDatabase } from './maintenance/postgres-tools.js';
export { type Reseal, replaceStoredSecrets } from './maintenance/replace-secrets.js';
export { checkBackup, checkDatabaseIsEmpty, restoreBackup } from './maintenance/restore-backup.js';
export { countStoredJobs, isClusterToken, useDatabase } from './maintenance/session.js';
export {
  checkClusterIsStopped,
  forgetAlertWebhook,
  keepExpiredJobs,
  listAccess,
} from './maintenance/stopped-cluster.js';
export { writeBackup } from './maintenance/write-backup.js';

export {
  journalEndings,
  listJournalPaths,
  pageBytesMin,
  toDatabaseOfScratchFile,
  toDatabasePath,
} from './database-files.js';
export type { NeededPath } from './needed-paths.js';
export { FallbackError, fallBack } from './fallback-error.js';

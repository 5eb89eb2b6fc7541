export * from './core/index.js';
export { databaseHeaderBytes, isDatabaseHeader, listWriteLockedInodes } from './core/database-files.js';
export { type AllowedPlace, isLegible, selectUnresolved } from './core/needed-paths.js';
export { explainFallback, findInclude, suggestReturn } from './core/fallbacks.js';
export { listSharedFolders } from './core/shared-folders.js';
export {
  type PathRules,
  type PathTraits,
  type Role,
  decideAccess,
  hasOwnZone,
  isNeverWritable,
  roles,
  stagedPrefix,
} from './core/zones.js';
export { ItemPaths } from './item-paths.js';
export { type FixedPathsByRole, type PathsByRole, findPlaces, findWordPlaces, readProject } from './read-path-rules.js';
export { readSavedIncludes, saveAnswer } from './saved-includes.js';

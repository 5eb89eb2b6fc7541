export * from './core/index.js';
export { selectAccounts } from './core/accounts.js';
export { listCommandWords, splitShellWords } from './core/command-words.js';
export { type Continuation, type Difference, compareEnvironments } from './core/environment/environment.js';
export { isBasicVariable } from './core/environment/basic-variables.js';
export { isDebuggingVariable, isPlainWord, isMachineVariable } from './core/environment/machine-variables.js';
export { isNotedVariable, isSessionVariable } from './core/environment/session-variables.js';
export {
  type PrivateVariables,
  type VariableDecision,
  type VariableJob,
  findPrivateVariables,
  formatDecisions,
  parseDecisions,
  parseVariableAnswer,
} from './core/environment/variable-decisions.js';
export { type InputFile, type Intent, findChangedInputs, findInDoubt, findUnflushed } from './core/intents.js';
export { compareMachineFingerprints } from './core/machine-fingerprint.js';
export {
  type ClusterAccount,
  type Ending,
  type LocalJobRecord,
  type LogStamp,
  type ManifestCode,
  type SeriesPosition,
  type TransferOptions,
  type WorkspaceManifest,
  canAskFor,
  findRecordMismatch,
  isAbandoned,
} from './core/manifest.js';
export { listNamedPrograms } from './core/named-programs.js';
export { listMentionedVariables, listNamedVariables } from './core/named-variables.js';
export { toStamp, toTypedPath } from './core/paths.js';
export {
  type CallerAttributes,
  type Inheritance,
  fitScheduling,
  listUnmetAttributes,
} from './core/process-attributes.js';
export { fitProcessLimits, listLowerLimits, lowerProcessLimit } from './core/process-limits.js';
export { type ReplayPlan, divideIntoBatches } from './core/replay-steps.js';
export {
  type Member,
  describeSeries,
  describeText,
  isOwnLog,
  listPlaces,
  selectConflictingJobs,
  selectHistoryJobs,
} from './core/series.js';
export {
  combineVariables,
  explainPrivateVariables,
  explainWithheld,
  isLocalVariable,
  selectJobVariables,
  selectRemoteVariables,
} from './core/variables.js';
export { createHelperCommand } from './machine/helper-command.js';
export { type Words, JobWords, mayLeave } from './machine/job-words.js';
export { type NamedFile, NamedFiles, readInputStamp } from './machine/named-files.js';
export { readProcessSettings } from './machine/read-attributes.js';
export { readMachineFingerprint, readNodeFingerprint, readUser } from './machine/read-fingerprint.js';
export { markAnnounced, markShown } from './manifests/announcements.js';
export { ClientWatch } from './manifests/client-watch.js';
export { Flusher } from './manifests/flusher.js';
export { type FolderRead, type StoredItem, GrantFolder } from './manifests/grant-folder.js';
export { IntentFolder } from './manifests/intent-folder.js';
export { JournalFolder } from './manifests/journal-folder.js';
export {
  type ManifestState,
  ManifestFolder,
  createWorkspaceKey,
  readSalt,
  toWorkspaceId,
} from './manifests/manifest-folder.js';
export { OlderManifestError, ignoreOlderManifest } from './manifests/older-manifest.js';
export { PartRecord, PartRecords, RecordDraft } from './manifests/part-record.js';
export { type ManifestRequest, type ProgramFacts, manifestRequestSchema } from './manifests/schema.js';
export {
  type Accepted,
  type EndRecord,
  type JournalRecord,
  formatJournal,
  listRemainingRecords,
  parseJournal,
} from './core/journal/records.js';
export {
  type FoundJournal,
  type JournalScan,
  type Recovery,
  concernsPart,
  findLeftovers,
  planRecovery,
} from './core/journal/recovery.js';
export { readRecordedItems, takeOverJournals } from './finished-work.js';
export { createReplayFault, decodeResults, encodeResults } from './recorded-results.js';
export { type EarlierFacts, decideSearch, hasBegun, hasLeftovers, isConflictingJob } from './core/series-jobs.js';
export { hashModule, listEditedModules } from './machine/module-digests.js';

export { contains, listAncestors, shortenPath } from './core/path-names.js';
export { toStamp, toTypedPath } from './core/paths.js';
export { measureClockOffset } from './core/remote/clock-offset.js';
export { PathPatterns } from './core/remote/path-patterns.js';
export { LinkMeter } from './core/remote/link-meter.js';
export {
  type KnownFile,
  type WantedExtent,
  listExtents,
  listNextExtents,
  measureExtent,
  selectNeighbours,
} from './core/remote/batches.js';
export { hasOwnZone } from './core/remote/zones.js';
export { compareMachineFingerprints, isSameMachine } from './core/machine-fingerprint.js';
export {
  type Ending,
  type ClusterAccount,
  type LocalJobRecord,
  type LogStamp,
  type WorkspaceManifest,
  type SeriesPosition,
  type TransferOptions,
  type ManifestCode,
  findRecordMismatch,
} from './core/manifest.js';
export {
  type CallerAttributes,
  type Inheritance,
  fitScheduling,
  listUnmetAttributes,
} from './core/process-attributes.js';
export { fitProcessLimits, listLowerLimits, lowerProcessLimit } from './core/process-limits.js';
export { credentialPlaces, namesCredentialPlace } from './core/remote/credentials.js';
export { isEnvironmentName } from './core/remote/environment-files.js';
export { cachePlaces, downloadPlaces } from './core/remote/home-places.js';
export { type NeededPath, selectUnresolved } from './core/remote/needed-paths.js';
export { explainRefusal, suggestReturn } from './core/remote/refusals.js';
export { combineVariables, isLocalVariable, selectJobVariables } from './core/variables.js';
export { readNodeFingerprint, readMachineFingerprint } from './machine/read-fingerprint.js';
export { readProcessSettings } from './machine/read-attributes.js';
export { ManifestFolder, createWorkspaceKey, toWorkspaceId } from './manifests/manifest-folder.js';
export {
  type Member,
  describeSeries,
  describeText,
  isOwnLog,
  listPlaces,
  selectHistoryJobs,
  selectConflictingJobs,
} from './core/series.js';
export { type Continuation, type Difference, compareEnvironments } from './core/environment/environment.js';
export { listNamedPrograms } from './core/named-programs.js';
export { listMentionedVariables, listNamedVariables, shellVariables, toFunctionName } from './core/named-variables.js';
export { isNotedVariable, isSessionVariable } from './core/environment/session-variables.js';
export { ClientWatch } from './service/client-watch.js';
export {
  type Extent,
  type Listing,
  type SoftwareUser,
  type Mount,
  type MountChange,
  type MountSource,
} from './mount/ports.js';
export { type InputFile, type Intent, findChangedInputs, findInDoubt, findUnflushed } from './core/intents.js';
export { type NamedFile, NamedFiles, readInputStamp } from './machine/named-files.js';
export { IntentFolder } from './manifests/intent-folder.js';
export { Flusher } from './service/flusher.js';
export { JournalFolder } from './manifests/journal-folder.js';
export { type ManifestRequest, type ProgramFacts, manifestRequestSchema } from './manifests/schema.js';
export { ItemPaths } from './manifests/item-paths.js';
export { findCredentials, isCredentialFile } from './machine/find-credentials.js';
export {
  listNearEnvironmentFiles,
  searchEnvironmentFiles,
  searchedNamesMax,
} from './machine/find-environment-files.js';
export { readProject } from './machine/read-path-rules.js';
export { resolveLinks } from './machine/resolve-links.js';
export { readSavedIncludes } from './machine/saved-includes.js';
export { findLinkedFiles, toInodeKey } from './service/job-rules.js';
export { ReturnedParts, endManifest } from './service/returned-parts.js';
export { findLateReplay } from './service/find-late-replay.js';
export { tidyManifests } from './service/tidy-manifests.js';
export type { AccessAnswer, AccessQuestion, Submitter } from './service/access-questions.js';
export { FileService } from './service/file-service.js';
export { toRefusedReply } from './service/refusal.js';
export { StreamServer } from './stream/stream-server.js';
export { FrameSocket, heartbeatMs } from './stream/frame-socket.js';
export { type Frame, FrameError } from './stream/frames.js';
export { acceptSession, offerSession } from './stream/session.js';
export { StreamKey } from './stream/stream-key.js';
export { markAnnounced, markShown } from './manifests/announcements.js';
export { RefusalError } from './core/replay/dry-run.js';
export {
  type FolderStates,
  type HostEntry,
  type PlacedInput,
  isUntouched,
  listTransferChanges,
} from './core/transfer/changes.js';
export { discardInputChanges, listChangedInputs, listChangedPaths, restoreInputs } from './core/transfer/copies.js';
export { concernsUnnamedFile, listKeptChanges } from './core/transfer/kept-files.js';
export { isOfHost } from './core/transfer/host-places.js';
export { fitLocale, listLocales } from './core/transfer/host-locale.js';
export { combineWithLogin, moveVariables } from './core/transfer/host-variables.js';
export type { CommandRenderer } from './service/inputs/item-words.js';
export { getKind } from './service/inspector.js';

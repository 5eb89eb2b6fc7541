export { listAncestors, shortenPath } from './core/path-names.js';
export { toStamp, toTypedPath } from './core/paths.js';
export { measureClockOffset } from './core/copies/clock-offset.js';
export { PathPatterns } from './core/copies/path-patterns.js';
export { LinkMeter } from './core/copies/link-meter.js';
export {
  type KnownFile,
  type WantedExtent,
  listExtents,
  listNextExtents,
  measureExtent,
  selectNeighbours,
} from './core/copies/batches.js';
export { hasOwnZone } from './core/copies/zones.js';
export { comparePlaces, isSameMachine } from './core/places.js';
export {
  type Ending,
  type JobAccount,
  type JobNote,
  type LogStamp,
  type Proof,
  type SeriesPlace,
  type ProvenCode,
  findForgery,
} from './core/proof.js';
export { fitProcessLimits, listLowerLimits, lowerProcessLimit } from './core/process-limits.js';
export { credentialPlaces } from './core/copies/credentials.js';
export { type Include, explainRefusal, includeFile } from './core/copies/refusals.js';
export { combineVariables } from './core/variables.js';
export { readNodePlace, readPlace, readProcessSettings } from './machine/read-place.js';
export { ProofFolder, createWorkspaceKey, toWorkspaceId } from './proofs/proof-folder.js';
export {
  type Member,
  describeSeries,
  describeText,
  isOwnLog,
  listPlaces,
  selectMemory,
  selectRivals,
} from './core/series.js';
export { type Continuation, type Difference, compareEnvironments } from './core/environment/environment.js';
export { listNamedVariables, toFunctionName } from './core/named-variables.js';
export { isNotedVariable, isSessionVariable } from './core/environment/session-variables.js';
export { ClientWatch } from './service/client-watch.js';
export {
  type Extent,
  type Listing,
  type SoftwareUser,
  type View,
  type ViewChange,
  type ViewSource,
  noWrites,
} from './view/ports.js';
export { type InputFile, type Intent, findChangedInputs, findInDoubt, findUnflushed } from './core/intents.js';
export { type NamedFile, NamedFiles, readInputStamp } from './machine/named-files.js';
export { IntentFolder } from './proofs/intent-folder.js';
export { Flusher } from './service/flusher.js';
export { JournalFolder } from './proofs/journal-folder.js';
export { type ProofRequest, proofRequestSchema } from './proofs/schema.js';
export { ItemPaths } from './proofs/item-paths.js';
export { findCredentials, isCredentialFile } from './machine/find-credentials.js';
export { readSavedIncludes } from './machine/saved-includes.js';
export { findLinkedFiles, toInodeKey } from './service/job-rules.js';
export { Returns, endProof } from './service/returns.js';
export { findLateReplay } from './service/find-late-replay.js';
export { tidyProofs } from './service/tidy-proofs.js';
export { FileService } from './service/file-service.js';
export { toRefusedReply } from './service/refusal.js';
export { StreamServer } from './stream/stream-server.js';
export { FrameSocket, heartbeatMs } from './stream/frame-socket.js';
export { type Frame, FrameError } from './stream/frames.js';
export { acceptSession, offerSession } from './stream/session.js';
export { StreamKey } from './stream/stream-key.js';
export { markAnnounced } from './proofs/announcements.js';

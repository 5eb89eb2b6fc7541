export { type JobId, type NodeId, type PartId, parseJobId, parseNodeId } from './ids.js';
export {
  type Cancel,
  type Clock,
  type DurationMs,
  type EpochMs,
  type Rng,
  toDurationMs,
  toEpochMs,
  parseTime,
  toDate,
  toIsoString,
} from './time.js';
export { formatAddress, toDescriptorPath, toLocalHost } from './address.js';
export { getBackoffMs } from './backoff.js';
export { withTimeout } from './timeout.js';
export { createRng } from './random.js';
export { deleteOldest } from './oldest.js';
export { formatBytes, formatShellWords } from './format.js';
export { formatDuration } from './duration.js';
export { isNestedDeeper } from './json-depth.js';
export { isSimilar } from './similar.js';
export { isHiddenEntry, isSecretName, isSecretSetting } from './secrets/private-settings.js';
export { redactUrls, trimTrailingSlashes } from './url.js';
export { type TransitionTable, isTerminal, move } from './transitions.js';
export {
  DasError,
  InvalidTransitionError,
  UsageError,
  assertNever,
  getErrorMessage,
  ignoreMissing,
  succeeds,
  tryOr,
} from './errors.js';

export { type JobId, type NodeId, type PartId, parseJobId, parseNodeId } from './ids.js';
export {
  getBackoffMs,
  parseTime,
  slowStartMs,
  startLimitMs,
  toDate,
  toDurationMs,
  toEpochMs,
  toIsoString,
  withTimeout,
  type Cancel,
  type Clock,
  type DurationMs,
  type EpochMs,
  type Rng,
} from './time.js';
export { formatAddress, redactUrls, toDescriptorPath, toLocalHost, trimTrailingSlashes } from './address.js';
export { createValueError, parseInteger } from './arguments.js';
export { calculateCrc } from './crc.js';
export { createRng } from './random.js';
export { removeDuplicates } from './duplicates.js';
export { deleteOldest } from './oldest.js';
export {
  formatBytes,
  formatCount,
  formatDuration,
  formatNumber,
  formatShellWords,
  markSender,
  toOneLine,
} from './format.js';
export { isNestedDeeper } from './json-depth.js';
export { tryRepeatedly } from './tries.js';
export { isSimilar } from './similar.js';
export {
  listSecretSpellings,
  maskedNamesVariable,
  secretPieceChars,
  unmaskedNamesVariable,
} from './secret-spellings.js';
export { containsToken, isHiddenEntry, isSecretName, isSecretSetting, secretBackupMark } from './private-settings.js';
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
export { shareBatches, shareRuns } from './share-runs.js';
export { parseProcessStat } from './process-stat.js';
export { contains, getName, getParent, listAncestors, listNamesBelow, shortenPath } from './path-names.js';

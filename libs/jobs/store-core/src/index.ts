export { getResultKind } from '@das/contracts';
export { decideChange } from './rules/change-job.js';
export { takeContiguousRows, type ReadPosition, type RowPosition } from './core/contiguous-rows.js';
export { decideCommit, isSameCommit, type RepeatedCommit, type Committed } from './core/commit.js';
export { type JobNode, type NodeWork, addNodeWork, listFits } from './rules/job-nodes.js';
export { createNodeStatistics } from './rules/node-statistics.js';
export { checkRows } from './core/commit-check.js';
export {
  createPart,
  toOpenPart,
  isPartOpen,
  toPartView,
  type JobFacts,
  type Division,
  type StoredAttempt,
  type StoredPart,
  mayCommit,
  getOpenFacts,
} from './core/parts.js';
export { completesJob, decideAdvance, hasEndedJob, isWholeResult, type PartTally } from './core/advance.js';
export { decideCancel } from './core/cancel.js';
export { type Announcement, listAnnouncements, listSplitAnnouncements } from './rules/announcements.js';
export { createLeaseFailure, decideExpiry, getOverdue, mayStartBlock, toShownCounts } from './core/open-jobs.js';
export {
  checkKeptResults,
  findLiveNode,
  isAttemptLive,
  decideAppend,
  decideRestart,
  decideSeal,
  findOnlyPart,
  startOnlyPart,
  getFirstState,
} from './core/input.js';
export {
  type LockDecision,
  type StoredLock,
  decideAcquire,
  decideRelease,
  decideRenew,
  getHolder,
  isSameHolder,
} from './core/locks.js';
export { takeItemsPage, takeOutputPage, type ItemBlock, type StoredOutputRow } from './core/pages.js';
export { toCommandRun } from './core/command-run.js';
export { type Relative, checkOnlyRetry, chooseNewestRetry } from './core/retries.js';
export { compareKey, type KeyQuery } from './core/idempotency-key.js';
export { toJobGroup } from './core/job-groups.js';
export * from './core/quotas.js';
export * from './rules/job-times.js';
export { addRepeats } from './core/repeats.js';
export { decideSave, listOmitted, type SaveDecision } from './core/save-plan.js';
export {
  createBundleNotFoundFault,
  checkBlock,
  checkDigest,
  checkSpec,
  checkPage,
  sliceRows,
} from './rules/request-checks.js';
export {
  takeFittingJson,
  takeFittingParts,
  pages,
  formatRestartNote,
  createStagedRowsFault,
} from './rules/reply-pages.js';
export { type SlotAttempt, listSlotAttempts } from './core/timeline/slot-attempts.js';
export { planLanes } from './core/timeline/lanes.js';
export { createEmptyUse } from './core/timeline/slot-use.js';
export { type JobTimes, type StoredTimeline, createTimeline } from './core/timeline/timeline.js';
export { type BinRange, type Cell, createBinnedTimeline, divideTime, findInside } from './core/timeline/bins.js';
export * from './rules/admission.js';
export type { ClaimVerdict, StoredClaim } from './ports/claims.js';
export * from './rules/token-rules.js';
export { type ItemMatch, NumberMatch, SeriesMatch } from './core/series/series-match.js';
export { type StoredReport, addInstanceReport, deriveInstanceStates } from './core/instances.js';
export { type Increment, MetricTotals, type StoredTotals } from './core/metric-totals.js';
export {
  type StageDecision,
  type StoredCheckpoint,
  decideStaging,
  toCheckpoint,
  toCheckpointCommit,
} from './core/staging.js';

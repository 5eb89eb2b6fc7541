export { type AttemptEntry, type AttemptKey, toAttemptKey } from './core/attempt.js';
export { fitFailures } from './core/batch-failures.js';
export { attemptsMax, isLoan, step } from './core/executor.js';
export { countFreeSlots, countSlotsForPlaces } from './core/slots.js';
export {
  type ExecutorEffect,
  type ExecutorEvent,
  type ExecutorState,
  type Step,
  type Verdict,
  countInState,
  createExecutor,
} from './core/executor-state.js';
export {
  AttemptReporter,
  heartbeatMs,
  mustRefuseByReport,
  termReadMs,
  toJobEndedEvent,
  toNodeAttempt,
} from './core/messages.js';
export {
  type AttemptReport,
  type Commit,
  type CommitResult,
  type RecordedPart,
  createFatalCommit,
  findQuietCode,
  toAttemptReport,
} from './core/commit.js';
export { describePendingOutput } from './core/pending-output.js';
export {
  type PartOutcome,
  blockedMs,
  countDoneItems,
  divideRest,
  findKeptAttempt,
  excludeItems,
  toFailedOnlyOutcome,
  toInDoubtOutcome,
  toUnstartedOutcome,
  toPartOutcome,
  toRecallOutcome,
  startedItemsMax,
  toSharedCrashOutcome,
} from './core/outcome.js';
export {
  type FilledRow,
  MapRows,
  PairRows,
  type Rows,
  StepRows,
  countFittingRows,
  rowBytes,
  rowsPerMessageMax,
} from './core/rows.js';
export {
  type SpoolBounds,
  type SpoolEffect,
  type SpoolEvent,
  type SpoolState,
  type SpoolTarget,
  isSpooled,
  isWritePending,
  createSpool,
  stepSpool,
  findSpoolTrouble,
  countSpooledBytes,
  countSpooledFiles,
} from './core/spool.js';
export { type AttemptPhase, PhaseTimer } from './core/phase-timer.js';
export { type FoundFile, type SpoolFile, toSpoolName } from './spool-file.js';
export { FolderSpool } from './folder-spool.js';
export { decideRetirement } from './core/retirement.js';
export {
  type EndedRun,
  type Interruption,
  checkRetry,
  createBystanderFailure,
  isInterrupted,
  toCrashOutcome,
  toStoppedOutcome,
  withNeighbourHint,
} from './core/interruption.js';
export { toRefusedOutcome } from './core/refused-outcome.js';

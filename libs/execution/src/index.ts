export { type Attempt, type AttemptKey, toAttemptKey } from './core/attempt.js';
export { attemptsMax, step } from './core/executor.js';
export { countFreeSlots } from './core/slots.js';
export {
  type ExecutorEffect,
  type ExecutorEvent,
  type ExecutorState,
  type Step,
  type Verdict,
  countInState,
  createExecutor,
} from './core/executor-state.js';
export { AttemptReporter } from './core/attempt-reporter.js';
export {
  type AttemptReport,
  type Commit,
  type CommitResult,
  createFatalCommit,
  findQuietCode,
  toAttemptReport,
} from './core/commit.js';
export { heartbeatMs, mustRefuseByReport, termReadMs, toJobEndedEvent, toNodeAttempt } from './core/messages.js';
export { describePendingOutput } from './core/pending-output.js';
export {
  type PartOutcome,
  retryOnlyCrash,
  toCrashOutcome,
  toSharedCrashOutcome,
  divideRest,
  countDoneItems,
  toPartOutcome,
  toStoppedOutcome,
} from './core/outcome.js';
export { blockedMs, findKeptAttempt, toRecallOutcome } from './core/recall.js';
export { type FilledRow, type Rows, MapRows, PairRows, StepRows, rowBytes } from './core/rows.js';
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
export { countFittingRows, rowsPerMessageMax } from './core/row-messages.js';
export { type FoundFile, type SpoolFile, toSpoolName } from './spool/spool-files.js';
export { FolderSpool } from './spool/folder-spool.js';
export { decideRetirement } from './core/retirement.js';
export {
  type Accepted,
  type Journal,
  type JournalRecord,
  formatJournal,
  listRemainingRecords,
  parseJournal,
} from './core/journal/records.js';
export {
  type Findings,
  type FoundJournal,
  type Recovery,
  concernsPart,
  listBegunItems,
  planRecovery,
  subtractRanges,
} from './core/journal/recovery.js';

export { type Inheritance, type RecordedPart, findInheritance } from './core/recorded-part.js';

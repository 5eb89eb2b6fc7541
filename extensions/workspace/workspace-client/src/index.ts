/** What the submitter of a workspace job decides before and after it. Read series/join-series.ts first. */
export {
  awaitAbandonedJob,
  findJob,
  hasKeptItems,
  searchJob,
  stopAbandonedJobs,
  toEnding,
} from './series/abandoned-jobs.js';
export type { FileChanges, FileNotes } from './series/file-notes.js';
export { endLog } from './series/joblog-index.js';
export { type Joined, joinSeries } from './series/join-series.js';
export { hasJournals, listInterrupted } from './series/leftovers.js';
export { type JoblogStart, toLogStamp } from './series/log-stamp.js';
export { toSeriesKey } from './series/other-series.js';
export { keepJobsTidy, tidyEveryMs, tidyJobs, tidyOpenJobs } from './series/tidy.js';
export { readUnflushed } from './series/unflushed.js';
export { type Decided, type Machines, decideVariables, findMachines } from './variables/decide-variables.js';
export { variableAnswerWaitMs, variablePrompt } from './variables/variable-question.js';

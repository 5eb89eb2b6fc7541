/** The options of GNU parallel, and the formats of its output files. Read gnu-options.ts first. */
export type { GnuOption, GnuSettings } from './gnu-option.js';
export {
  type Translated,
  type UsedGnuOption,
  findAbbreviated,
  findGnuOption,
  gnuOptions,
  translateGnuOptions,
} from './gnu-options.js';
export { type ItemOptions, unescapeText } from './item-options.js';
export { type LogChanges, LoggedRuns, untimedRun } from './logged-runs.js';
export {
  type JoblogEntry,
  type ResultPaths,
  formatJoblogLine,
  joblogHeader,
  listLoggedRanges,
  nameResultFiles,
  nameResultFolder,
  readLoggedCommands,
} from './output-files.js';
export { checkPerl } from './refused-table.js';
export { schedulingTable } from './scheduling-table.js';
export { createTagger, measureLines } from './tag-lines.js';

/** The options of GNU parallel, and the formats of its output files. Read core/gnu-options.ts first. */
export type { GnuOption, GnuSettings } from './core/gnu-option.js';
export {
  type Translated,
  type UsedGnuOption,
  findAbbreviated,
  findGnuOption,
  gnuOptions,
  translateGnuOptions,
} from './core/gnu-options.js';
export { type ItemOptions, unescapeText } from './core/item-options.js';
export { type LogChanges, LoggedRuns, untimedRun } from './core/logged-runs.js';
export {
  type JoblogEntry,
  type ResultPaths,
  formatJoblogLine,
  joblogHeader,
  listLoggedRanges,
  nameResultFiles,
  nameResultFolder,
  readLoggedCommands,
} from './core/output-files.js';
export { checkPerl } from './core/refused-table.js';
export { schedulingTable } from './core/scheduling-table.js';
export { createTagger, measureLines } from './core/tag-lines.js';

export {
  type FolderStates,
  type HostEntry,
  type PlacedInput,
  isUntouched,
  listTransferChanges,
} from './core/changes.js';
export { discardInputChanges, listChangedInputs, listChangedPaths, restoreInputs } from './core/copies.js';
export { fitLocale, listLocales } from './core/host-locale.js';
export { type OwnDisk, isOfHost, isOwnPath, namesLoopback } from './core/host-places.js';
export {
  classifyVariables,
  combineWithLogin,
  listVariablePaths,
  moveVariables,
  selectCertainVariables,
} from './core/host-variables.js';
export { concernsUnnamedFile, listKeptChanges, toKeptPath } from './core/kept-files.js';
export {
  type ListedEntry,
  type Omission,
  type ProjectChoice,
  type ProjectDisk,
  type Size,
  chooseProject,
  projectSizeMax,
} from './core/project-choice.js';
export {
  type Remainder,
  formatMissingAdvice,
  formatProjectNote,
  formatUndecidedNote,
  omitUnimportant,
  rankOmissions,
  toIgnoreLine,
  toRelative,
  undecidedShownMax,
} from './core/project-notes.js';

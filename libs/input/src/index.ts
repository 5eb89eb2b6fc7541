export { type InputFormat, changesAsNumber, inputFormats } from './core/detect-format.js';
export { InputSummary } from './core/input-summary.js';
export type { FormatOptions } from './core/table-dialect.js';
export { formatExactJson, hasExactNumber, parseExactJson, parseTypedValue, toPlainJson } from './exact-json.js';
export { ExactText, withExactItems } from './exact-items.js';
export { toFileAttributes, toFileContent } from './file-content.js';
export { InputError } from './input-error.js';
export { type Peeked, peek } from './peek.js';
export { type InputFile, type ItemLines, readItems } from './read-items.js';

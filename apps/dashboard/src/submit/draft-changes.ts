import type { Draft, InputKind } from './draft.js';
import { listRoots } from './included-files.js';
import { detectedFormat } from './input-format.js';

const listLines = ({ options }: Draft): string[] => (options['env'] ?? '').split('\n');

/** Returns the names of the variables for which the user has entered a value. */
const listVariables = (draft: Draft): string[] =>
  listLines(draft).flatMap((line) => /^\s*(\w+)\s*=/.exec(line)?.[1] ?? []);

const listFileNames = ({ files, missing }: Draft): readonly string[] =>
  files.length > 0 ? files.map(({ name }) => name) : missing.files;

/** Returns a text that changes with the content of files. Each export of a program can have the same name. */
export const identifyFiles = (files: readonly File[]): string =>
  files.map(({ name, size, lastModified }) => `${name}/${size}/${lastModified}`).join('/');

/** Returns whether the user has replaced the input by another one. The first input is no other input. */
const hasOtherInput = (before: Draft, after: Draft): boolean =>
  before.input !== after.input ||
  (before.lines !== '' && after.lines === '') ||
  (listFileNames(before).length > 0 && before.filesId !== after.filesId);

/** Applies what the user has entered. A format describes one input, so it does not carry over to the next one. */
export function applyChanges(before: Draft, changes: Partial<Draft>): Draft {
  const fields = (Object.keys(changes) as (keyof Draft)[]).filter((field) => changes[field] !== before[field]);
  if (fields.length === 0) return before;
  const filesId = changes.files === undefined ? before.filesId : identifyFiles(changes.files);
  const after = { ...before, edited: [...new Set([...before.edited, ...fields])], filesId, ...changes };
  const variables = listVariables(after);
  const included = listRoots(after.included);
  return {
    ...after,
    ...(hasOtherInput(before, after) && { format: detectedFormat }),
    missing: {
      variables: after.missing.variables.filter((name) => !variables.includes(name)),
      files: after.files.length > 0 ? [] : after.missing.files,
      included: after.missing.included.filter((name) => !included.includes(name)),
    },
  };
}

/**
 * Returns the draft that the browser writes to its disk. It has only the names of files, and of the variables whose values the user has
 * entered, because these can be secrets.
 */
export function toStoredDraft(draft: Draft): Draft {
  const { env: _, ...options } = draft.options;
  const copied = listLines(draft).filter((line) => Object.hasOwn(draft.original?.env ?? {}, line));
  return {
    ...draft,
    options: copied.length === 0 ? options : { ...options, env: copied.join('\n') },
    files: [],
    included: [],
    missing: {
      variables: [...draft.missing.variables, ...listVariables(draft)],
      files: listFileNames(draft),
      included: [...draft.missing.included, ...listRoots(draft.included)],
    },
  };
}

/** Returns what the user must enter again before the job is the same as before the reload. */
export const listMissing = ({ missing }: Draft, input: InputKind): string[] => [
  ...missing.variables.map((name) => `the variable ${name}`),
  ...(input === 'files' ? missing.files.map((name) => `the input file ${name}`) : []),
  ...missing.included.map((name) => `the included file ${name}`),
];

import {
  type CommandSpec,
  type Functions,
  type OptionField,
  type Submission,
  buildOptions,
  formatOptions,
  parseOption,
  defaultLanguage,
  findLanguage,
  hasTrait,
  describeSurroundings,
} from '@das/contracts';
import { type FormatDraft, detectedFormat } from './input-format.js';

export type Kind = 'python' | 'javascript' | 'typescript' | 'command';

/**
 * The languages of the editor, with the default file name of a script. `command` stands for a shell command, or for a program that starts
 * with `#!`.
 */
export const kinds: Readonly<Record<Kind, { readonly name: string; readonly filename: string }>> = {
  python: { name: 'Python', filename: 'job.py' },
  javascript: { name: 'JavaScript', filename: 'job.mjs' },
  typescript: { name: 'TypeScript', filename: 'job.ts' },
  command: { name: 'Any program', filename: 'job.sh' },
};

/** Where the items come from. `split`: the script creates them. `none`: the script needs none. `job`: the items of an earlier job. */
export type InputKind = 'split' | 'none' | 'numbers' | 'grid' | 'lines' | 'files' | 'job';

/** The values that the user has entered in the form. Numbers are texts, because a field can be incomplete. */
export interface Draft {
  readonly kind: Kind;
  readonly filename: string;
  readonly text: string;
  readonly input: Exclude<InputKind, 'split' | 'none'>;
  readonly from: string;
  readonly to: string;
  /** One `NAME=VALUES` on each line. */
  readonly grid: string;
  readonly lines: string;
  readonly files: readonly File[];
  /** Files for all items, like `--include`. */
  readonly included: readonly File[];
  /** Whether each file is one item. Otherwise the items are the lines or rows of the files. */
  readonly isEachFile: boolean;
  readonly format: FormatDraft;
  /** Identifies the content of the files that were chosen last. Unlike the files, it survives a reload. */
  readonly filesId?: string | undefined;
  /** The texts of the options by their paths in a submission. An option without a text has its default value. */
  readonly options: Readonly<Record<string, string>>;
  readonly params: Readonly<Record<string, unknown>>;
  /** The earlier job from which this draft was created. */
  readonly source?:
    | { readonly id: string; readonly name: string; readonly failed: number; readonly isWorkspaceJob?: boolean }
    | undefined;
  /** The submission of that job, without the options that the form shows. */
  readonly original?: Original | undefined;
  readonly isOnlyFailed: boolean;
  /** The names of what the browser has not stored, and the user has not entered again. */
  readonly missing: Readonly<Record<'variables' | 'files' | 'included', readonly string[]>>;
  /** The fields that the user has changed since the draft was opened or submitted. */
  readonly edited: readonly string[];
  /** The idempotency key of a submission whose outcome is unknown. */
  readonly key?: string | undefined;
}

type Code = Partial<NonNullable<Submission['code']>>;
type Command = Pick<CommandSpec, 'run' | 'words'>;

interface Original {
  readonly kind: Kind;
  readonly code: Code;
  readonly command?: Command | undefined;
  /** The names of the variables whose values the cluster can copy. */
  readonly env?: Submission['env'];
  readonly params: Draft['params'];
  readonly others: object;
}

/**
 * Returns where the items of a script come from. If the user has selected the items of an earlier job, these items are used. Otherwise, a
 * script with `split` creates its items, and a script with only `main` needs none. For all other scripts, the user's selection applies.
 */
export function toInputKind({ kind, input, source }: Draft, functions: Functions | undefined): InputKind {
  if (input === 'job' && source !== undefined) return input;
  if (kind !== 'command' && functions?.split === true) return 'split';
  return kind !== 'command' && functions?.main === true && !functions.map ? 'none' : input;
}

/** Returns the lines of the grid that are not blank. */
export const listGridLines = ({ grid }: Draft): string[] => grid.split('\n').flatMap((line) => line.trim() || []);

/** Returns the options that the form shows for a draft. */
export const selectFields = (fields: readonly OptionField[], { kind }: Draft): readonly OptionField[] =>
  fields.filter(({ path }) => kind === 'command' || !path.startsWith('command.'));

/** Returns the submission without its input. */
export function toSpec(draft: Draft, fields: readonly OptionField[]): Record<string, unknown> {
  const values = selectFields(fields, draft).flatMap((field) => {
    const text = draft.options[field.path];
    // An invalid text is sent as it is, so that the cluster refuses it.
    return text === undefined ? [] : [[field.path, parseOption(field, text) ?? text] as const];
  });
  const options = buildOptions(values);
  const { code, command } = toCode(draft);
  return {
    // The language of a browser says little about the locale in which its user runs commands.
    ...(draft.original?.others ?? describeSurroundings({ TZ: new Intl.DateTimeFormat().resolvedOptions().timeZone })),
    ...options,
    code,
    command: command && { ...command, ...(options['command'] as object | undefined) },
    params: draft.params,
  };
}

/** Returns the code of a draft. An edited command keeps the files of the original, and an edited program also keeps its arguments. */
export function toCode({ kind, filename, text, original }: Draft): { code: Code; command?: Command | undefined } {
  const old = original?.kind === kind ? original : undefined;
  if (text === (old?.code.text ?? '') && old !== undefined)
    return { code: { ...old.code, filename }, command: old.command };
  if (kind !== 'command') return { code: { filename, text } };
  const isProgram = text.startsWith('#!') || old?.command?.run === 'file';
  const run = isProgram ? 'file' : 'shell';
  return {
    code: { ...old?.code, language: kind, text, ...(isProgram && { filename }) },
    command: { ...old?.command, run, words: run === old?.command?.run ? old.command.words : [] },
  };
}

export const defaults = {
  input: 'numbers',
  from: '0',
  to: '1000',
  grid: '',
  lines: '',
  files: [],
  included: [],
  isEachFile: false,
  format: detectedFormat,
  filesId: undefined,
  isOnlyFailed: false,
  options: {},
  params: {},
  source: undefined,
  original: undefined,
  missing: { variables: [], files: [], included: [] },
  edited: [],
  key: undefined,
} as const satisfies Partial<Draft>;

/** Returns an object without the fields at the given paths. */
const omit = <T extends object>(object: T, paths: readonly string[], prefix = ''): T =>
  Object.fromEntries(Object.entries(object).filter(([key]) => !paths.includes(prefix + key))) as T;

/** Creates a draft with the whole submission of an earlier job. */
export function createDraft(
  submission: Submission,
  fields: readonly OptionField[],
  source: NonNullable<Draft['source']>,
): Draft {
  // The copy of a sample is a normal job, and the local files of `origin` do not belong to the page.
  const { code = { filename: 'job.py' }, command, input, params, sample: _, origin: __, ...options } = submission;
  const { filename, language, text = '' } = code;
  const kind = findKind(code.entry ?? filename, language);
  const paths = fields.map(({ path }) => path);
  const texts = Object.entries(formatOptions(fields, submission));
  const isDefault = (path: string, given: string) =>
    fields.some((one) => one.path === path && one.fallback.split(';')[0] === given);
  const range = input !== undefined && 'range' in input ? input.range : undefined;
  // A sandbox job cannot use the items of a workspace job.
  const hasFailed = source.failed > 0 && source.isWorkspaceJob !== true;
  const oldItems = source.isWorkspaceJob === true ? 'lines' : 'job';
  return {
    ...defaults,
    kind,
    filename,
    text,
    input: range === undefined || hasFailed ? oldItems : 'numbers',
    isOnlyFailed: hasFailed,
    ...(range !== undefined && { from: String(range[0]), to: String(range[1]) }),
    options: Object.fromEntries(texts.filter(([path, given]) => !isDefault(path, given))),
    original: {
      kind,
      code,
      command: command && omit(command, paths, 'command.'),
      env: options.env,
      params,
      others: omit(options, [...paths, 'limits']),
    },
    params,
    source,
  };
}

/** Returns the language of a script. The extension of the file name determines it, unless `language` contradicts it. */
export function findKind(filename: string, language?: string): Kind {
  if (hasTrait(language, 'runsCommand')) return 'command';
  if (/\.[cm]?ts$/.test(filename)) return 'typescript';
  return /\.[cm]?js$/.test(filename) ? 'javascript' : (findLanguage(language) ?? defaultLanguage);
}

export const isScript = (filename: string): boolean => /\.(?:py|[cm]?[jt]s|sh)$/.test(filename);

/**
 * Returns the line of the script that raised an error. This is the last line in a traceback of Python, and the first one in a stack trace
 * of JavaScript.
 */
export function findRaisingLine(traceback: string, filename: string): number | undefined {
  const name = RegExp.escape(filename);
  const [python] = [...traceback.matchAll(new RegExp(`${name}", line (\\d+)`, 'g'))].slice(-1);
  const found = python ?? new RegExp(`${name}:(\\d+)`).exec(traceback);
  return found === null ? undefined : Number(found[1]);
}

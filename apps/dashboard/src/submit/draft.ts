import type { Functions, Submission } from '@das/contracts';
import { type FormatDraft, detectedFormat, toFormatWords } from './input-format.js';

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
export type InputKind = 'split' | 'none' | 'numbers' | 'lines' | 'files' | 'job';

/**
 * The values that the user has entered in the form. Numbers are texts, because a field can be incomplete. Files are not part of the draft,
 * because they cannot be stored.
 */
export interface Draft {
  readonly kind: Kind;
  readonly filename: string;
  readonly text: string;
  readonly input: Exclude<InputKind, 'split' | 'none'>;
  readonly from: string;
  readonly to: string;
  readonly lines: string;
  /** Whether each file is one item. Otherwise the items are the lines or rows of the files. */
  readonly isEachFile: boolean;
  readonly format: FormatDraft;
  readonly tolerate: string;
  readonly retries: string;
  readonly priority: string;
  readonly network: boolean;
  readonly params: Readonly<Record<string, unknown>>;
  /** The earlier job from which this draft was created. */
  readonly source?: { readonly id: string; readonly name: string; readonly failed: number } | undefined;
  readonly isOnlyFailed: boolean;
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

type Spec = Omit<Submission, 'params' | 'code' | 'command'> & Record<string, unknown>;

/** Returns the submission without its input. */
export function toSpec({ kind, filename, text, tolerate, retries, priority, network, params }: Draft): Spec {
  const isProgram = text.startsWith('#!');
  const code = kind === 'command' ? { language: kind, text, ...(isProgram && { filename }) } : { filename, text };
  return {
    code,
    ...(kind === 'command' && isProgram && { command: { run: 'file' } }),
    ...(Object.keys(params).length > 0 && { params }),
    tolerate: tolerate.trim().endsWith('%') ? tolerate.replaceAll(' ', '') : Number(tolerate),
    retries: Number(retries),
    priority: Number(priority),
    network,
  };
}

/** Returns the command line that submits the same job. */
export function toCommandLine(draft: Draft, input: InputKind, files: readonly string[]): string {
  const { kind, filename, text, source } = draft;
  const isRetry = input === 'job' && source !== undefined;
  const script =
    kind !== 'command' ? quote(filename) : text.startsWith('#!') ? `./${quote(filename)}` : `--command ${quote(text)}`;
  const start = isRetry
    ? `das retry ${source.id} ${kind === 'command' ? '' : '--script '}${script}`
    : `das run ${script}`;
  return [start, ...toInputWords(draft, input, files), ...toRuleWords(draft)].join(' ');
}

function toInputWords(draft: Draft, input: InputKind, files: readonly string[]): string[] {
  const names = files.length === 0 ? ['FILE'] : files.length > 3 ? ['FILE…'] : files.map(quote);
  if (input === 'numbers') return [`--range ${draft.from}:${draft.to}`];
  const format = toFormatWords(draft.format).map(quote);
  if (input === 'lines') return ['--input items.txt', ...format];
  if (input === 'files') return draft.isEachFile ? ['--files', ...names] : ['--input', ...names, ...format];
  return input === 'job' && !draft.isOnlyFailed ? ['--all'] : [];
}

const toRuleWords = ({ tolerate, retries, priority, network, params }: Draft): string[] => [
  ...Object.entries(params).map(([name, value]) => `--param ${quote(`${name}=${toParamText(value)}`)}`),
  ...(Number.parseFloat(tolerate) === 0 ? [] : [`--tolerate ${tolerate.replaceAll(' ', '')}`]),
  ...(retries === defaults.retries ? [] : [`--retries ${retries}`]),
  ...(priority === defaults.priority ? [] : [`--priority ${priority}`]),
  ...(network ? ['--network'] : []),
];

const toParamText = (value: unknown): string => (typeof value === 'string' ? value : JSON.stringify(value));

/** Quotes a word for a shell, if necessary. */
const quote = (word: string): string => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`);

export const defaults = {
  input: 'numbers',
  from: '0',
  to: '1000',
  lines: '',
  isEachFile: false,
  format: detectedFormat,
  isOnlyFailed: false,
  tolerate: '0',
  retries: '2',
  priority: '100',
  network: false,
  params: {},
  source: undefined,
} as const satisfies Partial<Draft>;

/** Creates a draft with the code and the options of an earlier job. */
export function createDraft(submission: Submission, source: NonNullable<Draft['source']>): Draft {
  const { code, input, tolerate = 0, retries = 2, priority = 100, network = false, params } = submission;
  const filename = code?.filename ?? 'job.py';
  const range = input !== undefined && 'range' in input ? input.range : undefined;
  const hasFailed = source.failed > 0;
  return {
    ...defaults,
    kind: findKind(filename, code?.language),
    filename,
    text: code?.text ?? '',
    input: range === undefined || hasFailed ? 'job' : 'numbers',
    isOnlyFailed: hasFailed,
    ...(range !== undefined && { from: String(range[0]), to: String(range[1]) }),
    tolerate: String(tolerate),
    retries: String(retries),
    priority: String(priority),
    network,
    params,
    source,
  };
}

/** Returns the language of a script. The extension of the file name determines it, unless `language` is `command`. */
export function findKind(filename: string, language?: string): Kind {
  if (language === 'command') return 'command';
  if (/\.[cm]?ts$/.test(filename)) return 'typescript';
  return /\.[cm]?js$/.test(filename) ? 'javascript' : 'python';
}

export const isScript = (filename: string): boolean => /\.(?:py|[cm]?[jt]s|sh)$/.test(filename);

/**
 * Returns the line of the script that raised an error. This is the last line in a traceback of Python, and the first one in a stack trace
 * of JavaScript.
 */
export function findRaisingLine(traceback: string, filename: string): number | undefined {
  const name = filename.replaceAll(/[.*+?^${}()|[\]\\]/g, String.raw`\$&`);
  const [python] = [...traceback.matchAll(new RegExp(`${name}", line (\\d+)`, 'g'))].slice(-1);
  const found = python ?? new RegExp(`${name}:(\\d+)`).exec(traceback);
  return found === null ? undefined : Number(found[1]);
}

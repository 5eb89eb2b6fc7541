import { type OptionField, toOptionArguments } from '@das/contracts';
import { type Draft, type InputKind, listGridLines, selectFields, toCode } from './draft.js';
import { toFormatWords } from './input-format.js';

/** Returns the command line that submits the same job. */
export function toCommandLine(
  draft: Draft,
  fields: readonly OptionField[],
  input: InputKind,
  files: readonly string[],
  included: readonly string[] = [],
): string {
  const old = input === 'job' ? draft.source?.id : undefined;
  const [first, last] =
    old === undefined ? toRunWords(draft, included.length > 0) : [['retry', old, ...toRetryWords(draft)], []];
  const params = Object.entries(draft.params).flatMap(([name, value]) => ['--param', `${name}=${toParamText(value)}`]);
  const include = included.flatMap((path) => ['--include', path]);
  // The page submits only sandbox jobs, and a resubmission keeps the mode of its job.
  const mode = old === undefined ? ['--sandbox'] : [];
  const options = [...mode, ...include, ...toOptionArguments(selectFields(fields, draft), draft.options)];
  return ['das', ...first, ...toInputWords(draft, input, files), ...params, ...options, ...last].map(quote).join(' ');
}

/** Returns the words before the options, and the words after them. */
function toRunWords(draft: Draft, hasNewFiles: boolean): [string[], string[]] {
  const { code, command } = toCode(draft);
  const { filename, text } = draft;
  if (command === undefined)
    return [['run', filename, ...(code.entry === undefined ? [] : ['--entry', code.entry])], []];
  const include = code.bundle === undefined || hasNewFiles ? [] : ['--include', 'FILE…'];
  const rest = command.words.length === 0 ? [] : ['--', ...command.words];
  if (command.run === 'file') {
    // `das run` appends the item to the arguments of a program, unless they have a placeholder.
    const stdin = command.words.some((word) => /\{[^{}]*\}/.test(word)) ? [] : ['--line-by-line'];
    return [
      ['run', ...include, ...stdin],
      ['--', `./${filename}`, ...command.words],
    ];
  }
  return command.run === 'words'
    ? [
        ['run', ...include],
        ['--command', ...rest],
      ]
    : [['run', '--command', text, ...include], []];
}

function toRetryWords(draft: Draft): string[] {
  const { kind, filename, text, original } = draft;
  if (kind === original?.kind && text === (original.code.text ?? '')) return [];
  return toCode(draft).command?.run === 'shell' ? ['--command', text] : ['--script', filename];
}

function toInputWords(draft: Draft, input: InputKind, files: readonly string[]): string[] {
  const names = files.length === 0 ? ['FILE'] : files.length > 3 ? ['FILE…'] : files;
  if (input === 'numbers') return ['--range', `${draft.from}:${draft.to}`];
  if (input === 'grid') return listGridLines(draft).flatMap((line) => ['--grid', line]);
  const format = toFormatWords(draft.format);
  if (input === 'lines') return ['--input', 'items.txt', ...format];
  if (input === 'files') return draft.isEachFile ? ['--files', ...names] : ['--input', ...names, ...format];
  return input === 'job' && !draft.isOnlyFailed ? ['--all'] : [];
}

/** `--param` reads its value as JSON if possible. So a text that could be JSON needs quotes. */
const toParamText = (value: unknown): string =>
  typeof value === 'string' && !/^\s*(?:[-\d"[{]|true|false|null)/.test(value) ? value : JSON.stringify(value);

/** Quotes a word for a shell, if necessary. */
const quote = (word: string): string => (/^[\w@%+=:,./…-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`);

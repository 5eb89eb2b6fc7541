/* Finds where the flags of `das run` end. The parser takes flags anywhere, so `--` must protect a command and its items. */
import { UsageError } from '../parse.js';
import { checkHabit, quoteHint } from './habits.js';
import { isSeparator } from './lists.js';
import { isPlain, namesItem } from './placeholders.js';

/** Number of values of a flag. */
export type Arity = 'none' | 'one' | 'optional' | 'many';

/** The knowledge of the parser and the machine about words. */
export interface Vocabulary {
  /** The short and long flags of `das` and of `das run`. */
  readonly flags: ReadonlyMap<string, Arity>;
  /** Returns whether the first argument is a script, which flags may follow. */
  isScript(word: string): boolean;
  /** Returns whether a word is the path of a file that the shell can run. */
  isProgramFile(word: string): boolean;
  /** Returns whether a word after the files of `--input` or `--files` begins a command. */
  endsFiles(word: string): boolean;
}

/** Results always have the order of the items, so these options of GNU parallel are in effect. */
const keepOrder = ['-k', '--keep-order'];

const isFlag = (word: string): boolean => /^-(?![\d.]+$)./.test(word) || word === '-0';

/**
 * Returns the arguments of `das` with `--` before the command or the lists of `das run`. Other command lines stay as they are.
 * @throws UsageError for an option of GNU parallel, and for a flag in a place where it would become an item or an argument.
 */
export function markCommand(args: readonly string[], vocabulary: Vocabulary): readonly string[] {
  const name = skipFlags(args, 0, vocabulary);
  if (args[name] !== 'run') return args;
  const first = skipFlags(args, name + 1, vocabulary);
  const word = args[first] ?? '--';
  if (keepOrder.includes(word)) return markCommand(args.toSpliced(first, 1), vocabulary);
  const hasCommand = args.slice(name, first).some((flag) => toFlag(flag) === '--command');
  if (!isFlag(word) && !hasCommand && !vocabulary.isScript(word)) {
    if (args.slice(name, first).includes('-q')) checkQuiet(args.slice(first));
    return mark(args, first, vocabulary);
  }
  for (let at = first; at < args.length && args[at] !== '--'; at = skipFlags(args, at + 1, vocabulary)) {
    const next = args[at] ?? '';
    if (isSeparator(next)) return mark(args, at, vocabulary);
    // With a placeholder among its arguments, `./fit.py -n {}` is a program although it is named like a script.
    const hasItem = (isFlag(next) ? args.slice(at) : [next]).some(namesItem);
    if (hasItem && vocabulary.isProgramFile(word)) return mark(args, first, vocabulary);
    if (!isFlag(next)) continue;
    checkHabit(toFlag(next));
    // The parser reports the unknown flag.
    break;
  }
  return args;
}

/** In GNU parallel, `-q` protects the arguments from the shell. @throws UsageError if that would make a difference. */
function checkQuiet(words: readonly string[]): void {
  const end = words.findIndex(isSeparator);
  if (!words.slice(1, end < 0 ? undefined : end).every(isPlain))
    throw new UsageError('-q means --quiet, and does not quote the command as in GNU parallel', {
      hint: `write --quiet; or, ${quoteHint}`,
    });
}

/** Returns the position of the next word that is neither a known flag nor its value. */
function skipFlags(args: readonly string[], from: number, vocabulary: Vocabulary): number {
  let at = from;
  for (let word; (word = args[at]) !== undefined && vocabulary.flags.has(toFlag(word));)
    at += 1 + countValues(word, args.slice(at + 1), vocabulary);
  return at;
}

/** Returns the name of a flag without an attached value: `--cpus=2`, `-oFILE`. */
const toFlag = (word: string): string => (word.startsWith('--') ? word.replace(/=.*/s, '') : word.slice(0, 2));

/** Returns how many of the following words belong to a flag. */
function countValues(word: string, following: readonly string[], vocabulary: Vocabulary): number {
  const flag = toFlag(word);
  const arity = vocabulary.flags.get(flag) ?? 'none';
  if (word === '--header' && following[0] === ':') checkHabit('--colsep');
  // In a group such as `-qo FILE`, the next letter is a flag.
  if (word !== flag)
    return arity === 'none' && !word.startsWith('--') ? countValues(`-${word.slice(2)}`, following, vocabulary) : 0;
  if (arity === 'optional') return Number(!isFlag(following[0] ?? '--'));
  if (arity !== 'many') return Number(arity === 'one');
  const end = following.findIndex(
    (next, at) => at > 0 && (isFlag(next) || isSeparator(next) || vocabulary.endsFiles(next)),
  );
  return end < 0 ? following.length : end;
}

/** Inserts `--`. A flag that was typed too late must not run a job, least of all `--dry-run`. */
function mark(args: readonly string[], at: number, vocabulary: Vocabulary): string[] {
  const rest = args.slice(at);
  const lists = rest.findIndex(isSeparator);
  // The arguments of a program can have any name, but a command in quotes is complete.
  const checked = /\s/.test(rest[0] ?? '') ? rest : lists < 0 ? [] : rest.slice(lists);
  const late = checked.find(
    (word) => (word.startsWith('--') || (lists === 0 && isFlag(word))) && vocabulary.flags.has(toFlag(word)),
  );
  if (late === undefined) return args.toSpliced(at, 0, '--');
  throw createLateFlagError(toFlag(late));
}

/** Returns the error for a flag of `das run` after a command or after `:::`. */
export const createLateFlagError = (flag: string): UsageError =>
  new UsageError(`${flag} must come before the command and before :::`, {
    field: flag,
    hint: 'move it directly behind das run; if it is meant as an argument or an item, put -- before the command or script',
  });

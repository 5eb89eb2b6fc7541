/* Finds where the flags of `das run` end. The parser takes flags anywhere, so `--` must protect a command and its items. */
import {
  type Translated,
  type UsedGnuOption,
  findGnuOption,
  translateGnuOptions,
  schedulingTable,
} from '@das/gnu-options';
import { UsageError } from '../parse.js';
import { isSeparator } from './lists.js';
import { namesItem } from './placeholders.js';
import { type FlagVocabulary, isFlag, readFlag, toFlag } from './read-flag.js';

/** The knowledge of the parser and the machine about words. */
export interface Vocabulary extends FlagVocabulary {
  /** Returns whether the first argument is a script, which flags may follow. */
  isScript(word: string): boolean;
  /** Returns whether a word is the path of a file that the shell can run. */
  isProgramFile(word: string): boolean;
}

/** A command line for the parser, and the settings of its GNU options. */
export interface MarkedLine {
  readonly args: readonly string[];
  readonly options: Translated['options'];
}

/** The words that were read, without the GNU options, and those that remain. */
interface Reading {
  readonly own: readonly string[];
  readonly used: readonly UsedGnuOption[];
  readonly rest: readonly string[];
}

/**
 * Translates the GNU options of `das run`, and puts `--` before its command or its lists. Other command lines stay as they are.
 * @throws UsageError for a refused GNU option, and for a flag in a place where it would become an item or an argument.
 */
export function markCommand(args: readonly string[], vocabulary: Vocabulary): MarkedLine {
  const start = readFlags({ own: [], used: [], rest: args }, vocabulary);
  if (start.rest[0] === 'retry' && start.used.length === 0) return translateRetry(start, vocabulary);
  if (start.rest[0] !== 'run' || start.used.length > 0) return { args, options: {} };
  const first = readFlags({ own: [], used: [], rest: start.rest.slice(1) }, vocabulary);
  const [word = '--'] = first.rest;
  const hasCommand = first.own.some((flag) => toFlag(flag) === '--command');
  const isCommand = !isFlag(word) && !hasCommand && !vocabulary.isScript(word);
  const { own, used, rest } = isCommand ? mark(first, vocabulary) : readAfterScript(first, vocabulary);
  const { flags, options } = translateGnuOptions(used);
  return { args: [...start.own, 'run', ...flags, ...own, ...rest], options };
}

/** A resubmission keeps the items of its job, so it has only the GNU options of scheduling. The parser reports all others. */
function translateRetry(start: Reading, vocabulary: Vocabulary): MarkedLine {
  const own: string[] = [];
  const used: UsedGnuOption[] = [];
  let rest = start.rest.slice(1);
  while (rest.length > 0 && rest[0] !== '--') {
    const flag = readFlag(rest, vocabulary);
    const next = flag?.rest ?? rest.slice(1);
    if (flag?.used !== undefined && schedulingTable.includes(flag.used.option)) used.push(flag.used);
    else own.push(...rest.slice(0, rest.length - next.length));
    rest = [...next];
  }
  return { args: [...start.own, 'retry', ...translateGnuOptions(used).flags, ...own, ...rest], options: {} };
}

/** Reads known flags with their values, up to another word. `isEnd` gets the remaining words before each flag. */
function readFlags(before: Reading, vocabulary: Vocabulary, isEnd?: (rest: readonly string[]) => boolean): Reading {
  const own = [...before.own];
  const used = [...before.used];
  let { rest } = before;
  for (let flag; isEnd?.(rest) !== true && (flag = readFlag(rest, vocabulary)) !== undefined; rest = flag.rest) {
    own.push(...flag.own);
    if (flag.used !== undefined) used.push(flag.used);
  }
  return { own, used, rest };
}

/** Flags may follow a script. */
function readAfterScript(first: Reading, vocabulary: Vocabulary): Reading {
  // With a placeholder or with flags of its own, `./fit.py -n {}` is a program although it is named like a script.
  const isProgram = ([next = '']: readonly string[]): boolean =>
    vocabulary.isProgramFile(first.rest[0] ?? '') && (isFlag(next) ? isForeign(next, vocabulary) : namesItem(next));
  for (let reading = first; ;) {
    const [next = '--', ...rest] = reading.rest;
    if (isSeparator(next)) return mark(reading, vocabulary);
    if (isProgram(reading.rest)) return mark(first, vocabulary);
    // The parser reports an unknown flag.
    if (isFlag(next)) return reading;
    reading = readFlags({ ...reading, own: [...reading.own, next], rest }, vocabulary, isProgram);
  }
}

const isForeign = (flag: string, { flags }: Vocabulary): boolean =>
  !['--', '--help'].includes(flag) && !flags.has(toFlag(flag));

/** Inserts `--`. A flag that was typed too late must not run a job, least of all `--dry-run`. */
function mark({ rest, ...read }: Reading, vocabulary: Vocabulary): Reading {
  const lists = rest.findIndex(isSeparator);
  // The arguments of a program can have any name, but a command in quotes is complete.
  const checked = /\s/.test(rest[0] ?? '') ? rest : lists < 0 ? [] : rest.slice(lists);
  let listsFlags = false;
  const late = checked.find((word, at) => {
    // In `ls ::: -l -S`, the items are the flags of the program.
    if (isSeparator(word)) listsFlags = lists > 0 && /^(-|$)/.test(checked[at + 1] ?? '');
    return isFlag(word) && (isOwnLongFlag(word, vocabulary) || (!listsFlags && isCommonFlag(word, vocabulary)));
  });
  if (late === undefined) return { ...read, rest: ['--', ...rest] };
  throw createLateFlagError(toFlag(late));
}

const isOwnLongFlag = (word: string, { flags }: Vocabulary): boolean =>
  word.startsWith('--') && (flags.has(toFlag(word)) || findGnuOption(word) === findGnuOption('--dry-run'));

/** GNU parallel uses nearly every letter, so only its most common short options count. */
function isCommonFlag(word: string, { flags }: Vocabulary): boolean {
  const flag = toFlag(word);
  if (flags.has(flag)) return word === flag || flags.get(flag) !== 'none';
  return word.startsWith('--') ? findGnuOption(flag) !== undefined : /^-([jP][\d%+-]*|k)$/.test(word);
}

/** Returns the error for a flag of `das run` after a command or after `:::`. */
export const createLateFlagError = (flag: string): UsageError =>
  new UsageError(`${flag} must come before the command and before :::`, {
    field: flag,
    hint: 'move it directly behind das run; if it is meant as an argument or an item, put -- before the command or script',
  });

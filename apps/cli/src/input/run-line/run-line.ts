/* Turns the arguments of `das run` into a script or a command, and its items (ADR 24). */
import { extname } from 'node:path';
import { detectLanguage } from '@das/contracts';
import { UsageError } from '../../core/parse.js';
import { splitLists } from '../../core/syntax/lists.js';
import { createLateFlagError } from '../../core/syntax/mark-command.js';
import { type ItemUse, isPlain, namesItem } from '../../core/syntax/placeholders.js';
import type { ItemFlags } from '../../plan/items.js';
import type { MachineFlags } from '../../plan/machines.js';
import type { ModeFlags } from '../../plan/mode.js';
import type { ProgramFlags } from '../../plan/program.js';
import type { ProcessIo } from '../../process-io.js';
import { programs } from '../program.js';
import { checkFirstProgram, findHostOnlyProgram, isProgramFile, isScript } from './first-word.js';

type Options = ItemFlags & ProgramFlags & MachineFlags & ModeFlags & { readonly perItem?: boolean };

interface RunLine {
  /** The script and its arguments, or the words of `--command --`. */
  readonly words: readonly string[];
  /** The flags that the arguments imply. */
  readonly options: ItemFlags & ProgramFlags;
}

/** @throws UsageError. */
export function readRunLine(
  typed: readonly string[],
  given: Options,
  io: ProcessIo,
  note: (message: string) => void,
): RunLine {
  const { command, itemOptions } = given;
  const { words: before, lists } = splitLists(typed, itemOptions);
  const { words, ...paths } = separateScript(before, given);
  if (command !== undefined && (lists ?? itemOptions) === undefined) return { words, options: paths };
  const stdinFlag = given.lineByLine === true ? '--line-by-line' : given.perItem === true ? '--per-item' : undefined;
  const options = { ...paths, lists, itemUse: { stdinFlag } } as const;
  const [first = '', ...more] = words;
  const hasItems =
    io.piped || (lists ?? itemOptions ?? given.input ?? given.files ?? given.range ?? given.grid) !== undefined;
  if (command !== undefined || (first === '' && !hasItems)) return { words: first === '' ? [] : words, options };
  if (first === '') return { words: [], options: { ...options, command: checkBare(words, given) } };
  const needsShell = Boolean(itemOptions?.prelude);
  const isFile = isProgramFile(first, io);
  if (isScript(first, io) && !(isFile && (more.length > 0 || needsShell))) {
    if (needsShell)
      throw new UsageError('--workdir and --nice apply only to a command', {
        hint: `name the interpreter of ${first}`,
      });
    return { words, options: { ...options, script: first } };
  }
  const quotes = itemOptions?.quotes === true;
  // A sandbox job can send a file, but not the files that shell text names.
  if (isFile && !needsShell && hasItems && (quotes || more.every(isPlain)))
    return { words, options: { ...options, script: first } };
  const text = words.join(' ');
  checkProgram(text, given, io);
  if (!quotes) noteSplitWord(more, note);
  if (hasItems) return { words: [], options: { ...options, command: text, quotedWords: quotes ? words : undefined } };
  checkSingleRun(words, options.itemUse);
  // With a placeholder, the command gets an empty standard input instead of its only item.
  return { words: [], options: { ...options, itemUse: undefined, range: '0:1', command: `: {#}; ${text}` } };
}

/**
 * Returns the text for a line without a command, whose items are the commands. An empty variable such as "$TOOL" must not have this effect,
 * and neither must the input flags of `das`, after which the command is easily forgotten.
 * @throws UsageError.
 */
function checkBare(words: readonly string[], { input, files, range, grid, itemOptions }: Options): string {
  if (words.length === 0 && (input ?? files ?? range ?? grid ?? itemOptions?.blocks) === undefined) return '{}';
  throw new UsageError('no script or command specified', {
    field: 'SCRIPT',
    expected: 'das run COMMAND ::: ITEM…, or das run SCRIPT',
  });
}

function checkProgram(text: string, { hostPrograms, sandbox, sshlogin, sshloginfile }: Options, io: ProcessIo): void {
  if (hostPrograms === true && findHostOnlyProgram(text, io) !== undefined) return;
  checkFirstProgram(text, io, sandbox !== true && (sshlogin ?? sshloginfile) !== undefined);
}

function noteSplitWord(words: readonly string[], note: (message: string) => void): void {
  const split = words.find((word) => /\S\s/.test(word) && !/['"|&;<>]/.test(word));
  if (split !== undefined)
    note(`the shell splits ${JSON.stringify(split)}, as with GNU parallel; to keep it as one word, add -q`);
}

/** A command without items runs once, unless it shows that the user has meant to give some. */
function checkSingleRun(words: readonly string[], { stdinFlag }: ItemUse): void {
  const late = words.find((word) => ['--input', '--files', '--range', '--grid'].includes(word));
  if (late !== undefined) throw createLateFlagError(late);
  const joined = words.find((word) => /^:::+\+?[^\s:+]\S*$|[^\s:]:::+\+?$/.test(word));
  if (joined !== undefined)
    throw new UsageError(`::: needs a space on each side, but the line has ${joined}`, {
      hint: `write ${joined.replace(/:::+\+?/, ' $& ').trim()}; if it is an argument, quote the whole command`,
    });
  if (stdinFlag === undefined && !namesItem(words.join(' '), 'shell')) return;
  throw new UsageError('the command has no items', { hint: 'add ::: ITEM…, or pipe lines into das run' });
}

/**
 * Finds the script among the arguments after `--input` or `--files`. These options take all arguments that follow them, because a shell may
 * have replaced a pattern by many file names. In `--input a.txt b.txt job.py`, the last argument is the script.
 * @throws UsageError if it is not clear which argument is the script.
 */
export function separateScript(
  words: readonly string[],
  { input, files, command }: Options,
): Pick<Options, 'input' | 'files'> & { words: readonly string[] } {
  const [option, given] = files === undefined ? ['input', input] : ['files', files];
  if (given === undefined || given.length < 2 || words.length > 0 || command !== undefined)
    return { words, ...(given && { [option]: given }) };
  const scripts = given.flatMap((word, at) => (at > 0 && isScriptName(word) ? [at] : []));
  const [at = given.length - 1] = scripts;
  if (scripts.length > 1 || (scripts.length === 0 && given.length > 2))
    throw new UsageError(`it is not clear which argument after --${option} is the script`, {
      field: 'SCRIPT',
      expected: `the script first: das run SCRIPT --${option} FILE…`,
    });
  return { [option]: given.slice(0, at), words: given.slice(at) };
}

const isScriptName = (name: string): boolean =>
  detectLanguage(name) !== undefined || programs.has(extname(name).toLowerCase());

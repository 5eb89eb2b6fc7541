/* Turns the arguments of `das run` into a script or a command, and its items (ADR 94). */
import type { CommandSpec } from '@das/contracts';
import { type Lists, splitLists } from '../../core/command-line/lists.js';
import { createLateFlagError } from '../../core/command-line/mark-command.js';
import {
  type ItemUse,
  hasPlaceholder,
  isPlain,
  placeItemsInShell,
  placeItemsInWords,
} from '../../core/command-line/placeholders.js';
import { UsageError } from '../../core/parse.js';
import type { ProcessIo } from '../../process-io.js';
import type { CommandOptions, Program } from '../program.js';
import { separateScript } from '../separate-script.js';
import { checkFirstProgram, isProgramFile, isScript } from './first-word.js';

interface Sources {
  readonly input?: readonly string[];
  readonly files?: readonly string[];
  readonly range?: string;
  readonly grid?: readonly string[];
}

type Options = Sources & CommandOptions & { readonly perItem?: boolean };

/** The options that the arguments imply. */
export interface LineOptions {
  /** The script that this call sends. */
  readonly script?: string | undefined;
  readonly lists?: Lists | undefined;
  /** Set if the rules of GNU parallel apply. `--command` without `:::` is submitted as it is. */
  readonly itemUse?: ItemUse;
  /** True if the job is a command without `--command`. */
  readonly isTypedCommand?: boolean;
}

interface RunLine {
  /** The script and its arguments, or the words of `--command --`. */
  readonly words: readonly string[];
  readonly options: Sources & LineOptions & Pick<CommandOptions, 'command'>;
}

/** @throws UsageError. */
export function readRunLine(
  typed: readonly string[],
  given: Options,
  io: ProcessIo,
  note: (message: string) => void,
): RunLine {
  const { words: before, lists } = splitLists(typed);
  const { words, ...paths } = separateScript(before, given);
  const { command } = given;
  if (command !== undefined && lists === undefined) return { words, options: paths };
  const stdinFlag = given.lineByLine === true ? '--line-by-line' : given.perItem === true ? '--per-item' : undefined;
  const itemUse = { lists: lists?.length ?? 0, stdinFlag } as const;
  const options = { ...paths, lists, itemUse };
  if (typeof command === 'string')
    return { words, options: { ...options, command: placeItemsInShell(command, itemUse) } };
  const [first = '', ...more] = words;
  if (command === true || (first === '' && lists === undefined)) return { words: first === '' ? [] : words, options };
  if (first === '')
    throw new UsageError('there is no command before :::', {
      hint: 'to run each item as shell text: das run bash -c ::: …',
    });
  const hasItems = io.piped || (lists ?? given.input ?? given.files ?? given.range ?? given.grid) !== undefined;
  if (isScript(first, io)) return { words, options: { ...options, script: first } };
  const ofCommand = { ...options, isTypedCommand: true };
  // A sandbox job can send a file, but not the files that shell text names.
  if (hasItems && isProgramFile(first, io) && more.every(isPlain))
    return { words, options: { ...ofCommand, script: first } };
  const text = words.join(' ');
  checkFirstProgram(text, io);
  const split = more.find((word) => /\S\s/.test(word) && !/['"|&;<>]/.test(word));
  if (split !== undefined)
    note(
      `the shell splits ${JSON.stringify(split)}, as with GNU parallel; to keep it as one word, put the whole command in quotes`,
    );
  if (hasItems) return { words: [], options: { ...ofCommand, command: placeItemsInShell(text, itemUse) } };
  checkSingleRun(words, itemUse);
  // With a placeholder, the command gets an empty standard input instead of its only item.
  return { words: [], options: { ...ofCommand, range: '0:1', command: `: {#}; ${text}` } };
}

/** A command without items runs once, unless it shows that the user has meant to give some. */
function checkSingleRun(words: readonly string[], { stdinFlag }: ItemUse): void {
  const late = words.find((word) => ['--input', '--files', '--range', '--grid'].includes(word));
  if (late !== undefined) throw createLateFlagError(late);
  if (stdinFlag === undefined && !hasPlaceholder(words.join(' '))) return;
  throw new UsageError('the command has no items', { hint: 'add ::: ITEM…, or pipe lines into das run' });
}

/** Applies the rules for placeholders to the arguments of a program. @throws UsageError. */
export function withItems(program: Program, use: ItemUse | undefined): Program {
  if (use === undefined) return program;
  const command = program.spec['command'] as Partial<CommandSpec> | undefined;
  if (command === undefined) return { ...program, fallback: program.fallback && withItems(program.fallback, use) };
  const words = command.run === 'shell' ? [] : placeItemsInWords(command.words ?? [], use);
  return words.length === 0 ? program : { ...program, spec: { ...program.spec, command: { ...command, words } } };
}

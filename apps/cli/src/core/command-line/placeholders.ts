/*
 * Translates the placeholders of GNU parallel into the placeholders of the workers. No value of an item is involved, so a mistake about quotes here
 * cannot turn an item into shell text (ADR 29).
 */
import { formatCount } from '../format.js';
import { UsageError } from '../parse.js';

/** How a command gets its items. */
export interface ItemUse {
  /** Number of lists after `:::`. Other sources have none, and only their items can have named fields. */
  readonly lists: number;
  /** The flag that sends the items to standard input. Nothing is appended then. */
  readonly stdinFlag?: '--line-by-line' | '--per-item' | undefined;
}

/** Matches a text in single quotes, a comment, or the shell text between them. */
const segmentPattern = /'[^']*'|(?<!\S)#[^\n]*|(?:"(?:\\.|[^"\\])*"|\\.|(?<=\S)#|[^'#])+/gs;
/** Also matches `\{` and `${`, which begin no placeholder. */
const bracePattern = /\\.|\$\{|\{([^{}\n]*)\}/g;
/** A longer number is the name of a column, such as a year. */
const itemPattern = /^(-?\d{1,2})?(\.|\/\/|\/\.|\/|)$/;
/** Matches the names in the placeholders of `parallel --plus`, but no brace expansion of the shell. */
const plusPattern = /^(?!.*,)(?:-?\d*(?:[%#+^].*|\/?\.{2,3}|\/.+)|:[-\d].*)$/;
/** Matches texts in braces that name no field: `{a,b}`, `{1..3}`, JSON and programs. */
const codePattern = /^\s|\.\.|[,:;$"=]/;

/** Returns whether a word has no meaning for the shell. */
export const isPlain = (word: string): boolean => /^(?:\{#\}|[\p{L}\p{N}_@%+=:,./{}-])+$/u.test(word);

/** Returns whether a word contains the item or a part of it. */
export const namesItem = (word: string): boolean =>
  [...word.matchAll(bracePattern)].some(([, name]) => name !== undefined && itemPattern.test(name));

/** Replaces the texts in braces that the shell would expand. `replaceQuoted` gets those in single quotes. */
export const replaceInShell = (text: string, replace: Replace, replaceQuoted?: Replace): string =>
  text.replaceAll(segmentPattern, (segment) => {
    if (segment.startsWith('#')) return segment;
    return segment.startsWith("'") ? replaceInWord(segment, replaceQuoted) : replaceInWord(segment, replace);
  });

/** Returns the text for the name between two braces, or undefined to keep it. */
type Replace = (name: string) => string | undefined;

/** Replaces the texts in braces in an argument of a program. */
export const replaceInWord = (word: string, replace?: Replace): string =>
  word.replaceAll(bracePattern, (text, name?: string) => (name === undefined ? text : (replace?.(name) ?? text)));

/** Returns whether shell text has a placeholder. @throws UsageError for one that is not supported. */
export function hasPlaceholder(text: string): boolean {
  let isFound = false;
  replaceInShell(text, (name) => void (isFound ||= translate(name, 0, ' ') !== undefined));
  return isFound;
}

/** Returns shell text for the workers. Appends the item if the text has no placeholder. @throws UsageError. */
export function placeItemsInShell(given: string, use: ItemUse): string {
  checkPerl(given);
  const found: string[] = [];
  const text = replaceInShell(given, collect(found, use, ' '), (name) => checkQuoted(name, use));
  if (!needsItem(found, use)) return text;
  const trimmed = text.trimEnd();
  if (!takesArgument(trimmed))
    throw new UsageError('the item cannot be appended, because it would not be an argument of a program', {
      hint: 'write {} where the item belongs',
    });
  return `${trimmed} ${translate('', use.lists, ' ')}`;
}

/** Returns false if a further word would be run as a program, as after an empty `"$TOOL"`, or would be lost or changed. */
function takesArgument(text: string): boolean {
  const bare = text.replaceAll(/\\.|'[^']*'|"(?:\\.|[^"\\])*"|(?<!\S)#[^\n]*/gs, (part) =>
    part.startsWith('#') ? ';' : '_',
  );
  const lastWords = (bare.split(/[;&|(\n]/).at(-1) ?? '').split(/\s/);
  const lacksProgram = lastWords.every((word) => /^(?:\w+=[^)]*)?$/.test(word));
  const lastLine = text.slice(text.lastIndexOf('\n') + 1).trim();
  const endsHereDocument = [...text.matchAll(/<<-?\s*['"\\]?(\w+)/g)].some(([, end]) => end === lastLine);
  return !lacksProgram && !endsHereDocument && !bare.endsWith('\\');
}

/** Like {@link placeItemsInShell}, for the arguments of a program. @throws UsageError. */
export function placeItemsInWords(given: readonly string[], use: ItemUse): string[] {
  checkPerl(given.join(' '));
  const found: string[] = [];
  // No argument contains NUL, so it can separate the values of several lists.
  const words = given.map((word) => replaceInWord(word, collect(found, use, '\0')));
  if (needsItem(found, use)) words.push(translate('', use.lists, '\0') ?? '');
  return words.flatMap((word) => word.split('\0'));
}

const collect =
  (found: string[], { lists }: ItemUse, separator: string): Replace =>
  (name) => {
    const text = translate(name, lists, separator);
    if (text !== undefined) found.push(name);
    return text;
  };

function needsItem([first]: readonly string[], { stdinFlag }: ItemUse): boolean {
  if (first === undefined || stdinFlag !== '--line-by-line') return first === undefined && stdinFlag === undefined;
  throw new UsageError(
    `with --line-by-line, the command reads the items from standard input, so it cannot use {${first}}`,
    {
      hint: 'omit --line-by-line',
    },
  );
}

/** Returns a placeholder as the workers know it, or undefined for other text in braces. */
function translate(name: string, lists: number, separator: string): string | undefined {
  const [isItem, position, modifier = ''] = itemPattern.exec(name) ?? [];
  if (isItem === undefined) {
    if (name !== '#') checkPlus(name);
    return name === '#' || (lists === 0 && !codePattern.test(name)) ? `{${name}}` : undefined;
  }
  const all = lists > 1 ? Array.from({ length: lists }, (_, at) => `{${at + 1}${modifier}}`) : [`{${modifier}}`];
  if (position === undefined) return all.join(separator);
  if (hasList(position, lists)) return all.at(Number(position) - (position.startsWith('-') ? 0 : 1));
  throw new UsageError(
    `the command uses {${name}}, but there is ${lists > 1 ? formatCount(lists, 'list') : 'one list'}`,
    {
      expected: 'one ::: for each list, or {NAME} for a column of a table',
      hint: `if the braces are meant for the program, write \\{${name}\\} or '{${name}}' inside the quoted command`,
    },
  );
}

const hasList = (position: string, lists: number): boolean =>
  Number(position) !== 0 && Math.abs(Number(position)) <= Math.max(lists, 1);

const editHint = "let the shell edit the item: das run 'f={}; echo ${f%%.*}'";

function checkPerl(text: string): void {
  if (/\{-?\d*=.*=\}/s.test(text)) throw new UsageError('das run has no Perl expressions in {= =}', { hint: editHint });
}

function checkPlus(name: string): void {
  if (!plusPattern.test(name)) return;
  const slotHint = 'for a name that no other item has, use {#}; for a GPU of its own, use --gpus 1';
  throw new UsageError(`das run has no placeholder {${name}}`, { hint: /^\d*[%#]+$/.test(name) ? slotHint : editHint });
}

/** GNU parallel inserts the item there, and a program such as `sh -c` or `awk` would run it. */
function checkQuoted(name: string, { lists }: ItemUse): undefined {
  const [isItem, position = '1'] = itemPattern.exec(name) ?? [];
  if (!['#', '%'].includes(name) && (isItem === undefined || !hasList(position, lists))) return;
  throw new UsageError(`{${name}} is in single quotes, where it would not be replaced`, {
    expected: 'a placeholder without quotes, which is always one word, or \\{\\} for the braces themselves',
    hint: `remove the quotes, or pass the item as an argument, as in sh -c 'echo "$1"' sh {${name}}`,
  });
}

/* Writes the command of an item as one text for bash. Workers never run this text, but it does the same (python/das_worker/item_values.py). */
import type { CommandSpec } from '@das/contracts';
import {
  type FoundPlaceholder,
  type ItemValues,
  type PlaceholderMeaning,
  type PlaceholderRules,
  findPlaceholders,
  findValue,
  meansAllValues,
  runsItems,
} from '@das/contracts/parallel';
import { type Group, type Slot, formatReference } from './groups.js';
import { type Placeholder, type WordTemplate, isBound, parseWords } from './placeholders.js';
import { compileShell } from './shell-template.js';

/** The command of a job. `text` is shell text, or the path of the program for `run: 'file'`. */
export interface RenderedCommand extends PlaceholderRules, Pick<CommandSpec, 'run'> {
  readonly text: string;
  readonly words?: readonly string[] | undefined;
}

export interface RenderedItem extends ItemValues {
  readonly isFile?: boolean | undefined;
}

interface Renderer {
  readonly hasPlaceholder: boolean;
  /** Returns the command of an item. */
  readonly render: (item: RenderedItem) => string;
}

export function createRenderer(command: RenderedCommand): Renderer {
  if (command.run === 'shell' && runsItems(command.text, command.values))
    return { hasPlaceholder: true, render: ({ values }) => renderScript(values.join(' ')) };
  const groups = command.run === 'shell' ? compileShell(command.text, command).groups : listWordGroups(command);
  const hasPlaceholder = groups.flat().some((piece) => typeof piece !== 'string');
  return { hasPlaceholder, render: (item) => renderShell(groups, item) };
}

function listWordGroups({ run, text, words = [], ...rules }: RenderedCommand): Group[] {
  const all = run === 'file' ? [[text], ...parseWords(words, undefined, rules)] : parseWords(words, words[0], rules);
  return all.flatMap((word, at) => [[at === 0 ? '' : ' '], ...toGroups(word, rules)]);
}

/** Replaces the placeholders of a text that no shell reads, such as a tag. Nothing is quoted. */
export function fillText(text: string, rules: PlaceholderRules, item: RenderedItem): string {
  const joinValues = (found: FoundPlaceholder): string =>
    listRounds([found], item)
      .map((at) => findValue(found, item, at))
      .join(' ');
  return replacePlaceholders(text, findPlaceholders(text, rules, 'word'), joinValues);
}

/** Returns the paths that an option such as `--return` names: one for each value if a placeholder means all values, and else one. */
export function fillPaths(text: string, rules: PlaceholderRules, item: RenderedItem): string[] {
  const placeholders = findPlaceholders(text, rules, 'word');
  return listRounds(placeholders, item).map((at) =>
    replacePlaceholders(text, placeholders, (found) => findValue(found, item, at) ?? ''),
  );
}

function replacePlaceholders(
  text: string,
  placeholders: readonly FoundPlaceholder[],
  fill: (found: FoundPlaceholder) => string,
): string {
  let filled = '';
  let end = 0;
  for (const found of placeholders) {
    filled += text.slice(end, found.index) + fill(found);
    end = found.index + found.text.length;
  }
  return filled + text.slice(end);
}

const renderScript = (text: string): string =>
  hidden.test(text.replaceAll(/[\t\n]/g, '')) ? `eval ${quote(text)}` : text;

function toGroups(word: WordTemplate, { values }: PlaceholderRules): Group[] {
  const pieces = word.map((piece): string | Slot => {
    if (typeof piece !== 'string') return { placeholder: piece, variable: '', quoting: 'none', isInScript: false };
    return piece === '' && word.length > 1 ? '' : quoteWord(piece);
  });
  return values?.repeats === true ? [pieces] : pieces.map((piece) => [piece]);
}

/** Returns the numbers of the repetitions of a group with these placeholders. */
const listRounds = (placeholders: readonly PlaceholderMeaning[], { values }: RenderedItem): number[] =>
  placeholders.some(meansAllValues) && values.length > 0 ? [...values.keys()] : [0];

type FilledSlot = Slot & { readonly value: string | undefined };

function fillGroup(group: Group, item: RenderedItem): Array<string | FilledSlot> {
  const placeholders = group.flatMap((piece) => (typeof piece === 'string' ? [] : [piece.placeholder]));
  return listRounds(placeholders, item).flatMap((at) => [
    at === 0 ? '' : ' ',
    ...group.map((piece) =>
      typeof piece === 'string' ? piece : { ...piece, value: findArgument(piece.placeholder, item, at) },
    ),
  ]);
}

function renderShell(groups: readonly Group[], item: RenderedItem): string {
  const pieces = groups.flatMap((group) => fillGroup(group, item)).filter((piece) => piece !== '');
  const assignments: string[] = [];
  const texts = pieces.map((piece, at) => {
    if (typeof piece === 'string') return piece;
    const { value, quoting, placeholder } = piece;
    const [before = '', after = ''] = [pieces[at - 1], pieces[at + 1]].map((one) =>
      typeof one === 'string' ? one : '',
    );
    if (value === undefined || (placeholder.use === 'bound' && isBound(value))) return value ?? '';
    if (isPlain(value) && !joins(before, value, after) && quoting !== 'other') return value;
    if (placeholder.use === 'integer' && /^-?\d+$/.test(value)) return value;
    if (quoting !== 'other') return quoting === 'none' ? quote(value) : `"${quote(value)}"`;
    // Single quotes protect nothing there, so the value stays in a variable.
    const variable = `item${assignments.length + 1}`;
    assignments.push(`${variable}=${quoteWord(value)}; `);
    return formatReference({ variable, placeholder });
  });
  return assignments.join('') + texts.join('');
}

/** Returns whether an unquoted value would become a part of the syntax next to it: `$name`, `~user`, `{1..2}`, `2>file`. */
const joins = (before: string, value: string, after: string): boolean =>
  /(?:\$\w*|~)$/.test(before) ||
  (before.endsWith('{') && value.includes('..')) ||
  (/^\d+$/.test(value) && /^[<>]/.test(after));

const isPlain = (value: string): boolean => /^[\w.+/-]+$/.test(value);

/** Matches the characters that a terminal would obey or hide, and the bytes that are not UTF-8. */
const hidden = /[\p{Cc}\p{Bidi_C}\p{Cs}]/u;

/** Returns one word of bash on one line. It has the quotes of GNU parallel, unless it has hidden characters. */
export const quoteWord = (value: string): string => (isPlain(value) ? value : quote(value));

function quote(value: string): string {
  if (!hidden.test(value))
    return value === '' ? "''" : `'${value.replaceAll("'", `'"'"'`)}'`.replaceAll(/^''|''$/g, '');
  const toBytes = (sign: string): string =>
    Buffer.from(sign, /\p{Cs}/u.test(sign) ? 'latin1' : 'utf8')
      .toString('hex')
      .replaceAll(/../g, '\\x$&');
  return `$'${value.replaceAll(new RegExp(`${hidden.source}|['\\\\]`, 'gu'), toBytes)}'`;
}

/** A program could mistake the name of a file for an option. */
function findArgument(placeholder: Placeholder, item: RenderedItem, at: number): string | undefined {
  const value = findValue(placeholder, item, at);
  return item.isFile === true && placeholder.use === 'argument' && value?.startsWith('-') ? `./${value}` : value;
}

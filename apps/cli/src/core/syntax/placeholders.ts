/*
 * Prepares a typed command for its items. No value of an item is involved, so a mistake about quotes here cannot turn an item into shell
 * text (ADR 24).
 */
import { type PlaceholderRules, type ValueRules, findPlaceholders, placeholderPattern } from '@das/contracts/parallel';
import { formatShellWords } from '@das/kernel';
import { checkPerl } from '@das/gnu-options';
import { UsageError } from '../parse.js';

/** How a command gets its items. */
export interface ItemUse {
  /** The flag that sends the items to standard input. Nothing is appended then. */
  readonly stdinFlag?: '--line-by-line' | '--per-item' | undefined;
}

/** The facts about the items that a command needs. */
export type Placing = ItemUse & PlaceholderRules & { readonly values: ValueRules };

/** Returns whether a word has no meaning for the shell. */
export const isPlain = (word: string): boolean =>
  /^(?:\{#\}|[\p{L}\p{N}_@%+=:,./{}-])+$/u.test(word) &&
  !/,|\.\./.test(word.slice(word.indexOf('{'), word.lastIndexOf('}') + 1));

/** Returns whether a text contains the item or a part of it. */
export const namesItem = (text: string, kind: 'shell' | 'word' = 'word'): boolean =>
  findPlaceholders(text, { values: { count: 1 } }, kind).length > 0;

/** Returns shell text in which each word stays one word. The placeholders stay outside of the quotes, where each value is a word. */
export function quoteWords(words: readonly string[], rules: PlaceholderRules): string {
  const quote = (text: string): string => (text === '' ? '' : formatShellWords([text]));
  const quoteWord = (word: string): string => {
    let quoted = '';
    let end = 0;
    for (const { text, index } of findPlaceholders(word, rules, 'word')) {
      quoted += quote(word.slice(end, index)) + text;
      end = index + text.length;
    }
    return quoted + quote(word.slice(end)) || "''";
  };
  return words.map(quoteWord).join(' ');
}

/** Returns the text that stands for the whole item. */
export const spellItem = ({ spellings }: Pick<ValueRules, 'spellings'>): string =>
  spellings?.find(({ name }) => name === '')?.text ?? '{}';

/** Appends the item to shell text that has no placeholder. @throws UsageError. */
export function placeItemsInShell(text: string, placing: Placing): string {
  if (!needsItem([text], placing, 'shell')) return text;
  const trimmed = text.trimEnd();
  if (takesArgument(trimmed)) return `${trimmed} ${spellItem(placing.values)}`;
  throw new UsageError('the item cannot be appended, because it would not be an argument of a program', {
    hint: 'write {} where the item belongs',
  });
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
export const placeItemsInWords = (words: readonly string[], placing: Placing): readonly string[] =>
  needsItem(words, placing, 'word') ? [...words, spellItem(placing.values)] : words;

function needsItem(texts: readonly string[], placing: Placing, kind: 'shell' | 'word'): boolean {
  checkPerl(texts.join(' '));
  const { stdinFlag, values } = placing;
  const [first] = texts.flatMap((text) => findPlaceholders(text, placing, kind));
  if (first === undefined) return stdinFlag === undefined && values.blocks !== 'input';
  if (stdinFlag !== '--line-by-line') return false;
  throw new UsageError(
    `with --line-by-line, the command reads the items from standard input, so it cannot use ${first.text}`,
    { hint: 'omit --line-by-line' },
  );
}

/** Returns the first position such as `{3}` that no item has. GNU parallel would remove it, but here it stays, as `grep -E 'x{3}'` needs. */
export function findMissingPosition(text: string, { fields = [], values }: Placing): string | undefined {
  const { count = Infinity } = values;
  const isMissing = (name: string): boolean => /^-?\d{1,2}$/.test(name) && Math.abs(Number(name)) > count;
  return [...text.matchAll(placeholderPattern)].find(
    ({ 1: name = '', index }) => isMissing(name) && !fields.includes(name) && text[index - 1] !== '$',
  )?.[0];
}

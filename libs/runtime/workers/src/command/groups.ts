/* An item can have several values. A group is the part of shell text that is written once for each of them. */
import { meansAllValues } from '@das/contracts/parallel';
import type { Placeholder } from './placeholders.js';
import type { Quoting } from './shell-uses.js';

/** A placeholder in its place in shell text. */
export interface Slot {
  readonly placeholder: Placeholder;
  /** The environment variable with its value. */
  readonly variable: string;
  readonly quoting: Quoting;
  /** True if a second shell reads the value as a part of its text. */
  readonly isInScript: boolean;
}

/** A part of shell text. If it has a placeholder for all values of an item, it is repeated for each of them. */
export type Group = ReadonlyArray<string | Slot>;

/** Returns the reference to the variable of a slot. It is one unchanged word with and without double quotes, in a pattern and in a here-document. */
export const formatReference = ({ variable, placeholder }: Pick<Slot, 'variable' | 'placeholder'>): string =>
  placeholder.use === 'integer' ? `\${${variable}}` : `\${${variable}+"$${variable}"}`;

/** Returns a group as shell text with variables. */
export const formatGroup = (group: Group): string =>
  group.map((piece) => (typeof piece === 'string' ? piece : formatReference(piece))).join('');

/**
 * Matches what separates two words, or else a part of a word. An operator is never repeated, because the next value could then become a
 * program. A substitution without placeholders, as in `$(pwd)/{}`, belongs to its word.
 */
const partPattern = /\$\([^()]*\)|`[^\s;&|<>()`]+`|([\s;&|<>()`])|[^\s;&|<>()`$]+|\$/g;

export interface Grouping {
  readonly groups: readonly Group[];
  /** True if a word cannot be repeated. Its values would lose their surroundings, so `rm -r {}/'a b'` would delete whole folders. */
  readonly hasCutWord: boolean;
}

/** Returns groups with one slot each, and the texts between them. With `repeats`, a group is the whole word around its slots. */
export function groupPieces(pieces: Group, repeats: boolean): Grouping {
  if (!repeats) return { groups: separate(pieces), hasCutWord: false };
  const words = splitWords(pieces);
  return {
    groups: words.flatMap((word) => (hasWholeQuotes(word) ? [word] : separate(word))),
    hasCutWord: words.some((word, at) => isCut(word, joinTexts(words[at - 1]), joinTexts(words[at + 1]))),
  };
}

/** Returns words and their separators in turn. A word can be empty. */
function splitWords(pieces: Group): Group[] {
  const words: Array<Array<string | Slot>> = [[]];
  for (const piece of pieces)
    for (const [part, separator] of typeof piece === 'string' ? piece.matchAll(partPattern) : [[piece] as const]) {
      if (separator === undefined) words.at(-1)?.push(part);
      else words.push([separator], []);
    }
  return words;
}

/** Returns whether the text around a placeholder for all values continues beyond a separator. */
function isCut(word: Group, before: string, after: string): boolean {
  const slot = word.find((piece): piece is Slot => typeof piece !== 'string' && meansAllValues(piece.placeholder));
  if (slot === undefined || !/[^'"]/.test(joinTexts(word))) return false;
  const touchesBacktick = slot.quoting !== 'other' && [before, after].includes('`');
  return !hasWholeQuotes(word) || before === ')' || after === '(' || touchesBacktick;
}

const separate = (pieces: Group): Group[] => pieces.map((piece) => [piece]);

const joinTexts = (word: Group = []): string => word.filter((piece) => typeof piece === 'string').join('');

const hasWholeQuotes = (word: Group): boolean =>
  ["'", '"'].every((quote) => joinTexts(word).split(quote).length % 2 === 1);

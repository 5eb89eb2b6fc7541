/* An item can have several values. A group is the part of shell text that is written once for each of them. */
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

/** Matches what separates two words. An operator is never repeated, because the next value could then become a program. */
const separatorPattern = /([\s;&|<>()`]+)/;

/** Returns groups with one slot each, and the texts between them. With `repeats`, a group is the whole word around its slots. */
export function groupPieces(pieces: Group, repeats: boolean): Group[] {
  if (!repeats) return separate(pieces);
  const words: Array<Array<string | Slot>> = [[]];
  for (const piece of pieces)
    for (const [at, part] of (typeof piece === 'string' ? piece.split(separatorPattern) : [piece]).entries()) {
      if (at % 2 === 1) words.push([part], []);
      else words.at(-1)?.push(part);
    }
  return words.flatMap((word) => (hasWholeQuotes(word) ? [word] : separate(word)));
}

const separate = (pieces: Group): Group[] => pieces.map((piece) => [piece]);

function hasWholeQuotes(word: Group): boolean {
  const text = word.filter((piece) => typeof piece === 'string').join('');
  return ["'", '"'].every((quote) => text.split(quote).length % 2 === 1);
}

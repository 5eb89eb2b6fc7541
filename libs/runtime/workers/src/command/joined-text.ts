/* GNU parallel writes an item into the text of its command. So the item can continue a number or a name there. */
import type { FoundPlaceholder } from '@das/contracts/parallel';

/** Matches a text that ends inside a number: `10#`, `0x` or `1`. */
const openNumber = /(?<![\w$#{}])(?:([2-9]|[12]\d|3[0-6])#[\da-z]*|(0x)[\da-f]*|[1-9]\d*)"?$/i;
/** No number of 64 bits is longer. The limit keeps the search short in a long command. */
const numberCharsMax = 70;

/** Returns the base of the number that a placeholder at `index` continues, or undefined if it begins a number. */
export function findBase(source: string, index: number): number | undefined {
  const found = openNumber.exec(source.slice(Math.max(0, index - numberCharsMax), index));
  return found ? Number(found[1] ?? (found[2] ? 16 : 10)) : undefined;
}

/** Explains a placeholder in the name of a variable. The hint avoids `${!name}`, which runs the programs in a subscript. */
export function explainName(source: string, { text, index }: FoundPlaceholder): string {
  const start = source.slice(source.lastIndexOf('$', index), index).replace(/^\$\{?/, '');
  const rest = text + /^(?:\w|\{[^{}\s]*\})*/.exec(source.slice(index + text.length))![0];
  const appended = start === '' ? '' : `; to append the item to $${start}, write \${${start}}${rest}`;
  return `${text} cannot be a part of the name of a variable; to read an exported variable, write $(printenv ${start}${rest})${appended}`;
}

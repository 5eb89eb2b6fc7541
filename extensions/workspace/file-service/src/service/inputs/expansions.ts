import { decodeExactly } from '@das/bundles';
import type { Variables } from '@das/contracts';
import type { Word, WordPart } from 'unbash';

/** Stands for a text that only the running shell knows. No word contains it. */
export const unknown = '\0';

/** A part of a word. */
export interface Piece {
  readonly text: string;
  readonly isPattern?: boolean;
}

/** Removes the quotes of a word, and expands `~` and the known variables. */
export function expandWord(
  { parts, value, text }: Pick<Word, 'parts' | 'value' | 'text'>,
  variables: Variables,
): Piece[] {
  const pieces = parts?.flatMap((part) => expandPart(part, variables)) ?? [{ text: value }];
  const [first, ...rest] = pieces;
  return first && text.startsWith('~') ? [{ text: expandTilde(first.text, variables) }, ...rest] : pieces;
}

function expandPart(part: WordPart, variables: Variables): Piece[] {
  const read = (name: string): string => (Object.hasOwn(variables, name) ? variables[name]! : unknown);
  switch (part.type) {
    case 'Literal':
    case 'SingleQuoted':
    case 'AnsiCQuoted':
      return [{ text: part.type === 'AnsiCQuoted' ? decodeBytes(part.text, part.value) : part.value }];
    case 'DoubleQuoted':
    case 'LocaleString':
      return part.parts.flatMap((inner) => expandPart(inner, variables)).map(({ text }) => ({ text }));
    case 'Glob':
    case 'ExtendedGlob':
    case 'BraceExpansion':
      return [{ text: part.text, isPattern: true }];
    case 'SimpleExpansion':
      return [toValue(read(part.text.slice(1)))];
    case 'ParameterExpansion':
      return [toValue(/^\$\{\w+(\}|:?[-=?])/.test(part.text) ? read(part.parameter) : unknown)];
    default:
      return [{ text: unknown }];
  }
}

/** The shell expands the patterns in an unquoted value. */
const toValue = (text: string): Piece => ({ text, isPattern: /[*?[]/.test(text) });

/** In `$'\xe4'`, the escape is a byte, but the parser takes it for a character. The values of items have no other escapes. */
function decodeBytes(text: string, value: string): string {
  if (/\\[^x]/.test(text)) return value;
  const decode = (escapes: string): string => decodeExactly(Buffer.from(escapes.replaceAll('\\x', ''), 'hex'));
  return text.slice(2, -1).replaceAll(/(?:\\x[\da-f]{2})+/gi, decode);
}

/** The home of `~bob` is unknown, but it differs between two machines as well. */
export const expandTilde = (text: string, { HOME = unknown }: Variables): string =>
  text.replace(/^~(?:[a-z_][\w-]*)?(?=\/|$)/, () => HOME);

/** Returns the pattern that matches only this text. */
export const escapePattern = (text: string): string => text.replaceAll(/[*?[\]{}(),\\]/g, '\\$&');

import { findField, isPlaceholder, placeholderPattern } from '@das/contracts';

/** One occurrence of a placeholder in a command. */
export interface Placeholder {
  /** The text between the braces. */
  readonly name: string;
  /** The field of the item, with which `name` begins. Omitted for the whole item and for its number. */
  readonly field?: string | undefined;
  /**
   * - `text`: the value is used unchanged.
   * - `argument`: the value begins an argument. A program could mistake a file name such as `-rf.txt` for an option.
   * - `integer`: the shell evaluates the value, so every other value could run a program.
   */
  readonly use: 'text' | 'argument' | 'integer';
  /** True if the value may reach arithmetic through a variable or a command. It must then have no subscript that runs a program. */
  readonly mayBeEvaluated?: boolean;
}

/** An argument of a program: fixed texts and placeholders, which the worker joins. */
export type WordTemplate = ReadonlyArray<string | Placeholder>;

/** Returns whether a program prints its arguments. It must then get a file name as it is. */
export const printsArguments = (program: string | undefined): boolean => program === 'echo' || program === 'printf';

/** Finds the placeholders in the arguments of a program that starts without a shell. `program` is undefined for a file that was sent. */
export function parseWords(
  words: readonly string[],
  program: string | undefined,
  fields: readonly string[],
): WordTemplate[] {
  return words.map((word) => {
    const pieces: Array<string | Placeholder> = [];
    let end = 0;
    for (const { 0: text, 1: field = '', 2: modifier = '', index } of word.matchAll(placeholderPattern)) {
      const isVariable = field !== '' && word[index - 1] === '$';
      if (isVariable || !isPlaceholder(field, modifier, fields)) continue;
      const use = index === 0 && !printsArguments(program) ? 'argument' : 'text';
      pieces.push(word.slice(end, index), { ...namePlaceholder(field, modifier, fields), use });
      end = index + text.length;
    }
    return [...pieces, word.slice(end)];
  });
}

/** Returns the properties that tell the worker which value a placeholder has. */
export const namePlaceholder = (
  field: string,
  modifier: string,
  fields: readonly string[],
): Pick<Placeholder, 'name' | 'field'> => ({ name: field + modifier, field: findField(field, modifier, fields) });

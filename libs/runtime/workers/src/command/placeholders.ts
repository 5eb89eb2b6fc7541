import { type PlaceholderMeaning, type PlaceholderRules, findPlaceholders } from '@das/contracts/parallel';

/** One occurrence of a placeholder in a command. */
export interface Placeholder extends PlaceholderMeaning {
  /**
   * - `text`: the value is used unchanged.
   * - `argument`: the value begins an argument. A program could mistake a file name such as `-rf.txt` for an option.
   * - `integer`: the shell evaluates the value, so every other value could run a program.
   * - `bound`: the value begins or ends a sequence such as `{1..9}`, which bash expands before any variable. See {@link isBound}.
   */
  readonly use: 'text' | 'argument' | 'integer' | 'bound';
  /** True if the value may reach arithmetic through a variable or a command. It must then have no subscript that runs a program. */
  readonly mayBeEvaluated?: boolean;
  /** Set if an integer continues a number, as in `10#{}`. It must then consist of digits of this base, and can begin with 0. */
  readonly base?: number | undefined;
}

/** An argument of a program: fixed texts and placeholders, which the worker joins. */
export type WordTemplate = ReadonlyArray<string | Placeholder>;

/** Returns whether a program prints its arguments. It must then get a file name as it is. */
export const printsArguments = (program: string | undefined): boolean => program === 'echo' || program === 'printf';

/** Finds the placeholders in the arguments of a program that starts without a shell. `program` is undefined for a file that was sent. */
export function parseWords(
  words: readonly string[],
  program: string | undefined,
  rules: PlaceholderRules,
): WordTemplate[] {
  return words.map((word) => {
    const pieces: Array<string | Placeholder> = [];
    let end = 0;
    for (const { text, index, ...meaning } of findPlaceholders(word, rules, 'word')) {
      const use = index === 0 && !printsArguments(program) ? 'argument' : 'text';
      pieces.push(word.slice(end, index), { ...meaning, use });
      end = index + text.length;
    }
    return [...pieces, word.slice(end)];
  });
}

/** Returns whether a value can be the bound of a sequence. Such a value is written into the text, where it cannot run anything. */
export const isBound = (value: string): boolean => /^(?:-?\d+|[A-Za-z])$/.test(value);

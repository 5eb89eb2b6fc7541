/** Matches a placeholder. The group is its name: empty for `{}`, and `/.` for `{/.}`. The worker calculates the value for each name. */
export const placeholderPattern = /\{(n|\.|\/|\/\/|\/\.|)\}/;

/** One occurrence of a placeholder in a command. */
export interface Placeholder {
  readonly name: string;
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
export function parseWords(words: readonly string[], program: string | undefined): WordTemplate[] {
  return words.map((word) => {
    const pieces = word.split(placeholderPattern);
    const first = pieces[0] === '' && !printsArguments(program) ? 'argument' : 'text';
    return pieces.map((piece, at) => (at % 2 === 0 ? piece : { name: piece, use: at === 1 ? first : 'text' }));
  });
}

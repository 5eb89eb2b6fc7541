/** Returns the name of a file as one argument for the command in a hint. */
export const quoteWord = (name: string): string =>
  /^[\p{L}\p{N}_./+-]+$/u.test(name) ? name : `'${name.replaceAll("'", String.raw`'\''`)}'`;

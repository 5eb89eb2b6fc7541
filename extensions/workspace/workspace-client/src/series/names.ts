import { shortenList } from '@das/contracts';

/** The name of a file or of an item can contain characters that control a terminal. */
export const replaceControlCharacters = (name: string): string => name.replace(/\p{Cc}/gu, ' ');

/** Formats the names of files or items for a note. A list of more than `max` names ends with the number of the others. */
export const formatNames = (names: readonly string[], max: number): string =>
  replaceControlCharacters(shortenList(names, max).join(', '));

/** The reasons why a file that a script has written is not returned, each with the next step. */
const reasons = {
  unrequested: 'the job keeps no files. To get them, run it with --output-dir DIR',
  imported: 'it was written while the script was imported. Open it inside a function such as map or gather',
  step: 'split returns no files. Write it in map, reduce, gather or main',
  special: 'it is a link or a special file. Write a regular file, for example with cp instead of ln',
} as const;
export type DiscardReason = keyof typeof reasons;

/** Maximum length of a path in a note (characters). */
const pathChars = 200;

/** Returns the note for a file that is not returned. A job gets one note for each reason, so the note also stands for similar files. */
export const formatDiscarded = (path: string, reason: DiscardReason): string =>
  `${JSON.stringify(path.slice(0, pathChars))} is not returned, nor are files like it: ${reasons[reason]}`;

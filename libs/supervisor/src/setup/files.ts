import { readFile } from 'node:fs/promises';
import { ignoreMissing } from '@das/kernel';
import { replaceFile } from '@das/platform/basics';

/** Returns the text of a file, or undefined if it does not exist. Throws other errors, so that an unreadable secret is never replaced. */
export const readIfPresent = (file: string): Promise<string | undefined> => readFile(file, 'utf8').catch(ignoreMissing);

/** Writes the lines to a file (0600), unless it already has them. */
export async function updateFile(file: string, lines: readonly string[]): Promise<void> {
  const text = `${lines.join('\n')}\n`;
  if ((await readIfPresent(file)) !== text) await replaceFile(file, text);
}

/** Returns the name of the node or server on a host. */
export const toName = (host: string): string => host.split('.')[0]!;

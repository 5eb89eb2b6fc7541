import { z } from 'zod';

/* A list of all nodes can be larger than a message, so it is sent in pages. */

/** Maximum length of the entries of one page as JSON (characters). */
const pageCharsMax = 512 * 1024;

export const afterField = { after: z.string().max(100).optional().describe('`next` of the previous page') };
export const nextField = { next: z.string().optional().describe('`after` of the next page; omitted on the last page') };

/** Selects a page. With `isStream`, the transport has no limit for the size of a reply. */
export interface PageRequest {
  readonly after?: string | undefined;
  readonly limit?: number | undefined;
  readonly isStream?: boolean;
}

/** Sorts the entries by their unique keys, and returns the page that follows the key `after`. */
export function takePage<T>(
  all: readonly T[],
  toKey: (entry: T) => string,
  { after = '', limit = Infinity, isStream = false }: PageRequest,
): { entries: T[]; next?: string } {
  const keyed = all.map((entry) => ({ key: toKey(entry), entry })).filter(({ key }) => key > after);
  const entries: T[] = [];
  let chars = 0;
  let last = after;
  for (const { key, entry } of keyed.sort((one, other) => (one.key < other.key ? -1 : 1))) {
    if (entries.length >= limit || chars > pageCharsMax) return { entries, next: last };
    if (!isStream) chars += JSON.stringify(entry).length;
    entries.push(entry);
    last = key;
  }
  return { entries };
}

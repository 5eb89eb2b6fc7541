import { type BigIntStats, lstatSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { tryRead } from './try-read.js';

/** Returns a text that is equal for all hard links of a file. */
export const toInodeKey = ({ dev, ino }: BigIntStats): string => `${dev}:${ino}`;

/** Returns the inode keys of the files with several hard links that are one of the places, or lie directly in one. */
export function findLinkedFiles(places: readonly string[]): Set<string> {
  const linked = places
    .flatMap((place) => [place, ...(tryRead(() => readdirSync(place)) ?? []).map((name) => join(place, name))])
    .flatMap((path) => tryRead(() => lstatSync(path, { bigint: true, throwIfNoEntry: false })) ?? [])
    .filter((stats) => stats.isFile() && stats.nlink > 1);
  return new Set(linked.map(toInodeKey));
}

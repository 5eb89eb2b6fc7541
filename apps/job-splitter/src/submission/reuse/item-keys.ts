/* Gives equal keys to the items that have equal results. */
import { createHash } from 'node:crypto';
import type { FileItem, JobSpec } from '@das/contracts';
import { findPlaceholders } from '@das/contracts/parallel';
import { formatMembers, listMembers } from '@das/input';
import { hasFiles } from './reuse-rules.js';

/** Returns the keys of the lines of an item. */
export type ItemKeys = (text: string, item: number) => string[];

/** A longer key is replaced by its digest. Hashing all of them would take seconds for a million items. */
const keyCharsMax = 80;

export const shorten = (key: string): string =>
  key.length <= keyCharsMax ? key : `#${createHash('sha256').update(key).digest().toString('latin1', 0, 16)}`;

/** Removes the time and the place of a file. A file in a pack equals the same file as an object. */
function normalizeFile(text: string): string {
  const { modifiedMs: _time, pack: _place, sha256, object = sha256, bytes, ...rest } = JSON.parse(text) as FileItem;
  return JSON.stringify([object, bytes, rest]);
}

/** Normalizes an item that is a file, and sorts the fields of an object. */
export function normalizeItem(spec: JobSpec, item: string): string {
  if (hasFiles(spec)) return normalizeFile(item);
  const members = item.startsWith('{') ? listMembers(item) : undefined;
  if (members === undefined) return item;
  return formatMembers([...members].sort(([one], [other]) => (one < other ? -1 : 1)));
}

/** Returns whether a command can read the position of an item. */
export function usesPosition({ command, commandText = '' }: JobSpec, codeText: string): boolean {
  const texts = command === undefined ? [] : [codeText, commandText, ...command.words];
  return texts.some((text) =>
    findPlaceholders(text, { values: command?.values }, 'word').some(({ name }) => name === '#'),
  );
}

/** For a sandbox job. The position counts if a command can read it. */
export function createSandboxKeys(spec: JobSpec, codeText: string): ItemKeys {
  const isNumbered = usesPosition(spec, codeText);
  return (text, item) => [shorten(`${isNumbered ? item : ''} ${normalizeItem(spec, text)}`)];
}

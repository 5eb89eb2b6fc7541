/* Converts the input of `Pool.submit` to the lines of a submission. */
import { limits } from '@das/contracts';
import { getErrorMessage } from '@das/kernel';
import { ItemError } from '../errors.js';
import type { Envelope } from './job-format.js';
import { toPlainJson } from './job-values.js';
import { type EncodedValue, encodeValue } from './values.js';
import { type StoredValue, countObjects, inlineValue, storeValue } from './wire.js';

/** The JSON of an item, or a value whose large parts must first be stored as objects. */
export type EncodedItem = string | EncodedValue;

const toLine = ($value: StoredValue): string => JSON.stringify({ $value } satisfies Envelope);

/** Copies the item, so later changes of it have no effect. @throws ItemError if it cannot be sent. */
export function encodeItem(item: unknown, index: number): EncodedItem {
  try {
    const json = toPlainJson(item, limits.itemBytesMax);
    if (json !== undefined) return json;
    const encoded = encodeValue(item, 'item');
    const inline = inlineValue(encoded);
    return inline === undefined ? encoded : toLine(inline);
  } catch (cause) {
    throw new ItemError(index, { code: 'INPUT_NOT_JSON', message: getErrorMessage(cause) }, { cause });
  }
}

/** Stores the large parts of the items. Returns the lines, and the digests that they name. @throws RangeError; the errors of `store`. */
export async function storeItems(
  items: readonly EncodedItem[],
  store: (bytes: Uint8Array) => Promise<string>,
): Promise<{ readonly lines: string[]; readonly objects: string[] }> {
  const count = items.reduce((sum, item) => sum + (typeof item === 'string' ? 0 : countObjects(item)), 0);
  if (count > limits.objectsPerSubmissionMax)
    throw new RangeError(
      `the items have ${count} values above 128 KiB, but a job can have only ${limits.objectsPerSubmissionMax}; divide the items among several jobs`,
    );
  const objects = new Set<string>();
  const storeObject = async (bytes: Uint8Array): Promise<string> => {
    const digest = await store(bytes);
    objects.add(digest);
    return digest;
  };
  const lines: string[] = [];
  for (const item of items) lines.push(typeof item === 'string' ? item : toLine(await storeValue(item, storeObject)));
  return { lines, objects: [...objects] };
}

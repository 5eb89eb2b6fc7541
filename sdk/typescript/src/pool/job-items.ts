/* Converts the input of `Pool.submit` to the lines of a submission. */
import { limits } from '@das/contracts';
import { getErrorMessage } from '@das/kernel';
import { ItemError } from '../errors.js';
import type { AnyIterable } from '../items.js';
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

/**
 * Returns the lines of the items. While they are read, stores the large parts of each item, and adds their digests to `objects`.
 * @throws RangeError; the errors of `items` and `store`.
 */
export function storeItems(
  items: AnyIterable<EncodedItem>,
  store: (bytes: Uint8Array) => Promise<string>,
  objects: Set<string>,
): AnyIterable<string> {
  // A generator would cost more than the encoding of a small item.
  const isStored = Array.isArray(items) && items.every((item) => typeof item === 'string');
  return isStored ? items : storeEach(items, store, objects);
}

async function* storeEach(
  items: AnyIterable<EncodedItem>,
  store: (bytes: Uint8Array) => Promise<string>,
  objects: Set<string>,
): AsyncGenerator<string, void> {
  const storeObject = async (bytes: Uint8Array): Promise<string> => {
    const digest = await store(bytes);
    objects.add(digest);
    return digest;
  };
  // An array is refused before its first upload.
  if (Array.isArray(items)) checkCount((items as EncodedItem[]).reduce((sum, item) => sum + countLarge(item), 0));
  let count = 0;
  for await (const item of items) {
    count += countLarge(item);
    checkCount(count);
    yield typeof item === 'string' ? item : toLine(await storeValue(item, storeObject));
  }
}

const countLarge = (item: EncodedItem): number => (typeof item === 'string' ? 0 : countObjects(item));

function checkCount(count: number): void {
  if (count > limits.objectsPerSubmissionMax)
    throw new RangeError(
      `the items have at least ${count} values above 128 KiB, but a job can have only ${limits.objectsPerSubmissionMax}; divide the items among several jobs`,
    );
}

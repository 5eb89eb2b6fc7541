import { Fault, limits } from '@das/contracts';
import type { BytesPage } from '../../shared/read-pages.js';
import { createCursorFault } from './cursor.js';

/** Returns the page of bytes at a cursor, or the first page. A page can end inside a line. */
type ReadPage = (cursor: string | undefined) => Promise<BytesPage<string>>;

/** The beginning of a line: the cursor of a page of bytes, and the number of bytes from there to the line. */
interface Place {
  readonly page: string | undefined;
  readonly offset: number;
}

/** A value must fit into one message, together with the cursor and the envelope of Nest. */
const valueBytesMax = limits.payloadBytesMax - 4_096;
const newline = 0x0a;

/**
 * Returns the next values of an NDJSON result: the line at `cursor`, and the other lines that end in the same page of bytes.
 * @throws Fault REQUEST_INVALID for a wrong cursor; PAYLOAD_TOO_LARGE if the first value does not fit into a message.
 */
export async function readValuePage(
  read: ReadPage,
  cursor: string | undefined,
): Promise<{ values: unknown[]; next?: string }> {
  const { begun, bytes, place, next } = await findLineEnd(read, parsePlace(cursor));
  const values: unknown[] = [];
  let size = 0;
  let offset = place.offset;
  for (let end = bytes.indexOf(newline, offset); end >= 0; end = bytes.indexOf(newline, offset)) {
    const value = parseLine(Buffer.concat([...begun.splice(0), bytes.subarray(offset, end)]));
    // The text of a number can grow. For example, 1e20 is written with 21 digits.
    size += Buffer.byteLength(JSON.stringify(value)) + 1;
    if (size > valueBytesMax && values.length === 0) throw createTooLargeFault();
    if (size > valueBytesMax) break;
    values.push(value);
    offset = end + 1;
  }
  if (offset < bytes.length) return { values, next: formatPlace({ page: place.page, offset }) };
  return next === undefined ? { values } : { values, next: formatPlace({ page: next, offset: 0 }) };
}

/** Reads up to the page in which the line at `start` ends. `begun` has the bytes of this line in earlier pages. */
async function findLineEnd(read: ReadPage, start: Place) {
  const begun: Uint8Array[] = [];
  for (let place = start, size = 0; ;) {
    const { bytes, next } = await read(place.page);
    const rest = bytes.subarray(place.offset);
    if (rest.includes(newline) || (next === undefined && size + rest.length === 0))
      return { begun, bytes, place, next };
    // The last line ends with the result, even if it has no line break.
    if (next === undefined) return { begun, bytes: Buffer.concat([bytes, Buffer.of(newline)]), place, next };
    size += rest.length;
    if (size > valueBytesMax) throw createTooLargeFault();
    begun.push(rest);
    place = { page: next, offset: Math.max(0, place.offset - bytes.length) };
  }
}

const formatPlace = ({ page = '', offset }: Place): string => `${page}:${offset}`;

function parsePlace(cursor = ':0'): Place {
  const [, page, offset] = /^([\d.]+)?:(\d{1,9})$/.exec(cursor) ?? [];
  if (offset === undefined) throw createCursorFault();
  return { page, offset: Number(offset) };
}

function parseLine(line: Buffer): unknown {
  try {
    return JSON.parse(line.toString());
  } catch {
    // Each stored line is JSON, so the cursor points into a line.
    throw createCursorFault();
  }
}

const createTooLargeFault = (): Fault =>
  new Fault('PAYLOAD_TOO_LARGE', 'the next value of the result does not fit into a message of 2 MiB', {
    hint: 'read the result with jobs.results, which divides large values, or over REST',
  });

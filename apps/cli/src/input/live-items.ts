import { isUtf8 } from 'node:buffer';
import { Readable } from 'node:stream';
import { type OpenInput, limits } from '@das/contracts';
import {
  type FormatOptions,
  type ReadOptions,
  InputError,
  InputSummary,
  encodingHint,
  readItems,
  standardInputName,
} from '@das/input';
import { isNestedDeeper } from '@das/kernel';
import { UsageError } from '../core/parse.js';

/** The time limits of a job that reads a pipe. Silence does not end the job, but the loss of this process does. */
export const liveInput: OpenInput = { idleMs: limits.deadlineMsMax, leaseMs: 60_000 };

const newline = 0x0a;

/**
 * Yields the JSON text of each item as soon as its line is complete. At the end, `note` gets the remarks about the input.
 * @throws UsageError after the items before the line that is not valid; any error of the stream.
 */
export async function* readLiveItems(
  bytes: AsyncIterable<Uint8Array>,
  { note, ...format }: FormatOptions & Partial<ReadOptions> & { readonly note?: (message: string) => void },
  name = standardInputName,
): AsyncGenerator<string, void> {
  const { itemBytesMax } = limits;
  const options = { readsLines: false, itemBytesMax, summary: new InputSummary(), isLive: true, ...format };
  try {
    for await (const file of readItems(Readable.from([{ name, bytes }]), options)) {
      let number = 0;
      for await (const lines of cutLines(file.lines))
        for (const line of lines) {
          const item = toItem(line, file.format === 'lines', `${name}, line ${++number}`);
          if (item !== undefined) yield item;
        }
    }
    for (const remark of options.summary.listRemarks()) note?.(remark);
  } catch (error) {
    throw error instanceof InputError ? new UsageError(error.message, { field: '--input', ...error.details }) : error;
  }
}

/** Yields the lines that each chunk completes. A line that is too long for an item is yielded before its end, which bounds the memory. */
async function* cutLines(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer[], void> {
  let rest = Buffer.alloc(0);
  for await (const chunk of chunks) {
    const lines: Buffer[] = [];
    rest = Buffer.concat([rest, chunk]);
    for (let end; (end = rest.indexOf(newline)) >= 0; rest = rest.subarray(end + 1)) lines.push(rest.subarray(0, end));
    yield rest.length > limits.itemBytesMax + 1 ? [...lines, rest] : lines;
  }
  if (rest.length > 0) yield [rest];
}

/** Returns the JSON text of the item in a line, or undefined for a blank line between JSON values. @throws UsageError. */
function toItem(line: Buffer, isText: boolean, place: string): string | undefined {
  const createError = (reason: string, hint: string) => new UsageError(`${place} ${reason}`, { hint });
  const text = line.toString().replace(/\r$/, '');
  const item = isText ? JSON.stringify(text) : text;
  if (Buffer.byteLength(item) > limits.itemBytesMax)
    throw createError(`is larger than ${limits.itemBytesMax} bytes`, 'shorten such lines before they reach das');
  if (!isUtf8(line))
    throw createError(
      'is not UTF-8',
      `${encodingHint}; to skip such lines, add to the pipe: LC_ALL=C.UTF-8 grep --line-buffered -ax '.*'`,
    );
  if (isText) return item;
  if (text.trim() === '') return undefined;
  if (isNestedDeeper(text, limits.jsonDepthMax))
    throw createError(`has more than ${limits.jsonDepthMax} levels`, 'to get each line as text, use --format lines');
  try {
    JSON.parse(text);
    return item;
  } catch {
    throw createError(`is not JSON: ${text.slice(0, 200)}`, 'for plain text use --format lines');
  }
}

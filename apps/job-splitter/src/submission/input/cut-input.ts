import { Fault, limits } from '@das/contracts';
import { InputError, type InputFile, type InputFormat, type ItemLines, type ReadOptions, readItems } from '@das/input';
import { withTimeout, type Clock } from '@das/kernel';
import { type Block, BlockBuilder } from '../block-builder.js';
import { BlockCutter } from './blocks.js';

/** Waits for the promise and returns its value. Yields empty lists during the wait, because the store deletes an upload without activity. */
export async function* keepAliveUntil<T extends object>(
  promise: Promise<T>,
  clock: Clock,
): AsyncGenerator<readonly never[], T> {
  for (;;) {
    const value = await withTimeout(clock, limits.uploadTouchMs, promise, () => undefined);
    if (value !== undefined) return value;
    yield [];
  }
}

export interface CutOptions extends Omit<ReadOptions, 'itemBytesMax'> {
  readonly clock: Clock;
}

/**
 * Divides the files of an upload into blocks. Yields an empty list for data that completes no block.
 * @throws Fault INPUT_FORMAT if it is not clear what the items of a file are; the faults of {@link BlockCutter}; any error of the upload.
 */
export async function* cutInput(files: AsyncIterable<InputFile>, options: CutOptions): AsyncIterable<readonly Block[]> {
  const builder = new BlockBuilder();
  const input = readItems(files, { ...options, itemBytesMax: limits.itemBytesMax });
  try {
    for (;;) {
      // A slow source can need a long time for the text from which the format is chosen.
      const next = yield* keepAliveUntil(input.next(), options.clock);
      if (next.done === true) break;
      yield* cutLines(next.value, builder, options);
    }
  } catch (error) {
    throw error instanceof InputError ? toFault(error) : error;
  } finally {
    // Do not wait, because a read of a silent source may still be pending.
    input.return().catch(() => undefined);
  }
  yield builder.flush();
}

async function* cutLines(
  { name, format, isGuess, lines }: ItemLines,
  builder: BlockBuilder,
  { summary }: CutOptions,
): AsyncIterable<readonly Block[]> {
  const place = (line: number): string => `${name}, ${places[format]} ${line}`;
  const kind = format === 'ndjson' && isGuess ? 'guessedJson' : 'json';
  const cutter = new BlockCutter(format === 'lines' ? 'text' : kind, builder, place);
  for await (const chunk of lines) yield cutter.push(chunk);
  yield cutter.end();
  const blank = cutter.blankItems;
  if (blank > 0)
    summary.addRemark(
      `${name} has ${blank === 1 ? '1 empty line, which is an item' : `${blank} empty lines, which are items`}`,
    );
}

const places: Readonly<Record<InputFormat, string>> = { ndjson: 'line', lines: 'line', json: 'element', csv: 'row' };

const toFault = ({ message, details }: InputError): Fault =>
  new Fault('INPUT_FORMAT', message, { field: 'input', ...details });

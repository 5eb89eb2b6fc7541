/*
 * Keeps the items of a large submission in a temporary file (ADR 31). A request that read the caller's cursor directly could not be repeated
 * on another node, and the node would end it while a slow query runs.
 */
import { UnlinkedFile } from '@das/bundles';
import type { AnyIterable } from '../items.js';
import { type FormWithInput, type Lines, isSpooled } from '../submission.js';
import { StreamedBlob } from './upload-code.js';

/** Lines up to this total length stay in memory (characters), so that most submissions need no disk. */
export const heldCharsMax = 4 * 2 ** 20;
/** Length of the lines of one write (characters). The garbage collector frees small buffers sooner than large ones. */
const writeCharsMin = 64 * 1024;
/** The closing delimiter of a form is shorter than this (bytes). */
const delimiterBytesMax = 128;

/** The handle of a workspace job keeps its items for `retry`, and nobody closes a handle. */
const unreachable = new FinalizationRegistry<UnlinkedFile>((file) => void file.close());

/** Reads all lines, but no faster than it can write them. @throws the errors of `lines`; Error if the file cannot be written. */
export async function spoolLines(lines: AnyIterable<string>): Promise<Lines> {
  const held: string[] = [];
  const file = new UnlinkedFile('the items');
  let chars = 0;
  const takeHeld = (): Buffer => {
    chars = 0;
    return Buffer.from(`${held.splice(0).join('\n')}\n`);
  };
  async function* readChunks(): AsyncGenerator<Uint8Array, void> {
    let charsMax = heldCharsMax;
    for await (const line of lines) {
      if (chars > charsMax) {
        charsMax = writeCharsMin;
        yield takeHeld();
      }
      held.push(line);
      chars += line.length + 1;
    }
    if (charsMax < heldCharsMax) yield takeHeld();
  }
  try {
    const source = await file.append(readChunks());
    if (source.bytes === 0) return held;
    const spooled = { ...source, close: () => file.close() };
    unreachable.register(spooled, file);
    return spooled;
  } catch (thrown) {
    await file.close();
    throw thrown;
  }
}

/** Yields all lines in batches that fit into memory. @throws file system errors. */
export async function* readBatches(lines: Lines): AsyncGenerator<readonly string[], void, void> {
  if (!isSpooled(lines)) return yield lines;
  const decoder = new TextDecoder();
  let rest = '';
  for await (const chunk of lines.read()) {
    const batch = (rest + decoder.decode(chunk, { stream: true })).split('\n');
    rest = batch.pop()!;
    yield batch;
  }
}

/** Returns the body of a request and its type. The body reads the input while it is sent, and can be sent again. */
export async function encodeForm({ form, input }: FormWithInput): Promise<{ body: Blob; type: string }> {
  const encoded = new Response(form);
  const type = encoded.headers.get('content-type')!;
  const whole = await encoded.blob();
  const end = Buffer.from(await whole.slice(-delimiterBytesMax).bytes());
  const delimiter = end.subarray(end.lastIndexOf('\r\n--'));
  async function* read(): AsyncGenerator<Uint8Array, void> {
    yield* whole.slice(0, -delimiter.length).stream();
    yield* input.read();
    yield delimiter;
  }
  return { body: new StreamedBlob({ bytes: whole.size + input.bytes, read }), type };
}

import { Readable } from 'node:stream';
import { formatExactJson } from '@das/input';

/** The script or the packed bundle of a submission. */
export interface CodeUpload {
  readonly filename: string;
  readonly bytes?: Uint8Array;
  readonly encode?: () => Iterable<Uint8Array>;
}

/** A file of the input. */
export interface InputPart {
  readonly name: string;
  /** Opens the file at its beginning. Standard input can be opened only once. */
  readonly open: () => AsyncIterable<Uint8Array>;
}

/** Parts of a submission: `spec` (JSON), `code` (the script), `input` (files, streamed). */
export interface SubmissionParts {
  readonly spec: object;
  /** ID of the job that this submission retries. */
  readonly retryOf?: string;
  /** The user's idempotency key. */
  readonly key?: string | undefined;
  /** The code of the job. Undefined if the cluster already stores the code. In this case, `spec` refers to the stored bundle. */
  readonly code: CodeUpload | undefined;
  readonly input: readonly InputPart[] | undefined;
  readonly headers?: Readonly<Record<string, string>>;
  /** Closes an input that can be read only once. Undefined if the input can be sent again. */
  readonly close?: (() => void) | undefined;
}

/**
 * Yields the body of a multipart request without its closing delimiter, which {@link createMultipartEnd} returns. `boundary` must be random, so
 * that it does not occur in the data.
 */
export async function* createMultipartBody(
  { spec, code, input }: SubmissionParts,
  boundary: string,
): AsyncGenerator<Uint8Array, void> {
  const head = (name: string, type: string, filename?: string): string =>
    `--${boundary}\r\nContent-Disposition: form-data; name="${name}"${filename === undefined ? '' : `; filename="${filename}"`}\r\n` +
    `Content-Type: ${type}\r\n\r\n`;
  yield Buffer.from(`${head('spec', 'application/json')}${formatExactJson(spec)}\r\n`);
  if (code) {
    yield Buffer.from(head('code', 'application/octet-stream', escapeFilename(code.filename)));
    if (code.bytes !== undefined) yield code.bytes;
    yield* code.encode?.() ?? [];
    yield Buffer.from('\r\n');
  }
  for (const { name, open } of input ?? []) {
    yield Buffer.from(head('input', 'application/octet-stream', escapeFilename(name)));
    yield* open();
    yield Buffer.from('\r\n');
  }
}

/** Returns the closing delimiter of the body. Without it, nodes reject a submission as incomplete. */
export const createMultipartEnd = (boundary: string): Buffer => Buffer.from(`--${boundary}--\r\n`);

/** Escapes a file name for the header of a multipart part, in the same way as browsers. */
const escapeFilename = (name: string): string => name.replace(/[\r\n]/g, ' ').replaceAll('"', '%22');

/** Maximum size of piped input that stays in memory, so that the submission can be sent again (bytes). */
export const keptBytesMax = 16 * 1024 * 1024;

/** Reads the input up to {@link keptBytesMax} now. Returns parts with the same bytes, which can be opened once. @throws the errors of the input. */
export async function readAhead(input: readonly InputPart[]): Promise<InputPart[]> {
  const parts: InputPart[] = [];
  let bytes = 0;
  for (const { name, open } of input) {
    const chunks: Uint8Array[] = [];
    const rest = open()[Symbol.asyncIterator]();
    for (let next; bytes <= keptBytesMax && (next = await rest.next()).done !== true; bytes += next.value.length)
      chunks.push(Buffer.from(next.value));
    async function* readAll(): AsyncGenerator<Uint8Array, void> {
      yield* chunks.splice(0);
      yield* { [Symbol.asyncIterator]: () => rest };
    }
    parts.push({ name, open: readAll });
  }
  return parts;
}

/** The parts of a submission that may be sent several times. Keeps a copy of input that can be read only once, unless it is too large. */
export class RepeatableParts {
  readonly parts: SubmissionParts;
  /** Number of input parts that cannot be read again. */
  #missing = 0;
  #bytes = 0;
  #isClosed = false;

  constructor(given: SubmissionParts) {
    const close = (): void => {
      this.#isClosed = true;
      given.close?.();
    };
    this.parts = given.close ? { ...given, close, input: given.input?.map((part) => this.#keep(part)) } : given;
  }

  get canRepeat(): boolean {
    return this.#missing === 0;
  }

  #keep(part: InputPart): InputPart {
    let copy: Uint8Array[] | undefined;
    this.#missing += 1;
    const onCopied = (chunks: Uint8Array[]): void => {
      copy = chunks;
      this.#missing -= 1;
    };
    return { ...part, open: () => (copy ? Readable.from(copy) : this.#read(part, onCopied)) };
  }

  async *#read(part: InputPart, onCopied: (chunks: Uint8Array[]) => void): AsyncGenerator<Uint8Array, void> {
    const chunks: Uint8Array[] = [];
    for await (const chunk of part.open()) {
      this.#bytes += chunk.length;
      if (this.#bytes <= keptBytesMax) chunks.push(chunk);
      yield chunk;
    }
    // An input that was closed may have ended early.
    if (this.#bytes <= keptBytesMax && !this.#isClosed) onCopied(chunks);
  }
}

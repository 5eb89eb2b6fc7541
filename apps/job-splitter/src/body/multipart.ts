import { Transform, finished } from 'node:stream';
import { Busboy, type BusboyFileStream, type BusboyInstance } from '@fastify/busboy';
import { decodeSource } from '@das/bundles';
import { Fault, limits } from '@das/contracts';
import type { InputFile } from '@das/input';
import { type Clock, getErrorMessage } from '@das/kernel';
import type { Request } from 'express';
import { collect, parseJson } from './body.js';
import { type CodePart, readCode } from './code-part.js';
import { onIdleBody, createUploadIdleFault } from './upload-body.js';
import { TransferDeadline } from './transfer-deadline.js';

/** A submission from a multipart request. The caller must read `input` to its end, file by file, or stop with an error. */
export interface MultipartSubmission {
  readonly submission: unknown;
  readonly input: AsyncIterable<InputFile> | undefined;
  /** The part `code`, if it is an archive. */
  readonly archive: Uint8Array | undefined;
  /** Call this function when `archive` is no longer needed. This node can then receive another archive. */
  readonly release: () => void;
}

/** Maximum number of form parts: one million input files, `spec` and `code`. */
const partsMax = 1_000_002;
/**
 * If this many small files wait in memory, the node stops reading the request until fewer files wait. The number can be exceeded, because
 * one chunk of the request can contain several files.
 */
const waitingFilesMax = 64;
/** Maximum length of a file name in messages. The end of a longer name is kept, because the extension can determine the format. */
const nameCharsMax = 200;
const partsOrder = 'the parts in the order spec, code, input';

/**
 * Reads `spec` and `code`. Resolves when `input` starts, or at the end of the body if there is no input. Items are not buffered.
 * `enterLimiter` takes a place for an archive, and returns the function that frees it.
 * @throws Fault REQUEST_INVALID if a part is unknown, sent twice or sent after `input`; BODY_TIMEOUT if `spec` or `code` takes too long
 * to arrive; PAYLOAD_TOO_LARGE if `spec` or `code` is too large.
 */
export async function readMultipart(
  request: Request,
  enterLimiter: () => () => void,
  clock: Clock,
): Promise<MultipartSubmission> {
  const reader = new MultipartReader(request, enterLimiter, clock);
  try {
    const input = await reader.begun;
    const submission = await reader.readSubmission(input !== undefined);
    return { submission, input, archive: await reader.readArchive(), release: () => reader.release() };
  } catch (error) {
    reader.release();
    throw error;
  } finally {
    reader.deadline.end();
  }
}

interface SmallPart {
  readonly text?: string;
  readonly source?: Buffer;
  readonly archive?: Uint8Array;
  readonly filename: string | undefined;
}

interface ArrivedFile {
  readonly name: string;
  readonly file: BusboyFileStream;
}

class MultipartReader {
  /** Resolves with the input when its first file starts, or with undefined if the body ends without an input. */
  readonly begun: Promise<AsyncIterable<InputFile> | undefined>;
  /** The deadline for the form parts `spec` and `code`, which arrive before the input. */
  readonly deadline: TransferDeadline;
  readonly #small = new Map<string, Promise<SmallPart>>();
  readonly #ended: Promise<void>;
  #isEnded = false;
  /** The files of the input that have arrived. The first one is being read. */
  readonly #files: ArrivedFile[] = [];
  #hasInput = false;
  /** Called when a file arrives, and at the end of the request. */
  #onFile: () => void = () => undefined;
  /** Continues a paused request if fewer than `waitingFilesMax` files wait. */
  #resume: () => void = () => undefined;
  #fail: (fault: Fault) => void = () => undefined;
  /** Discards the rest of the body, so that it does not accumulate in the parser. */
  readonly #discard: () => void;

  /** Ends the use of the archive, so that this node can receive another one. Set when an archive starts to arrive. */
  release: () => void = () => undefined;

  constructor(
    request: Request,
    private readonly enterLimiter: () => () => void,
    clock: Clock,
  ) {
    const busboy = createParser(request);
    // Pauses the request while many files wait. Otherwise all files of a fast client would wait in memory.
    const gate = new Transform({
      transform: (chunk: Uint8Array, _, done) => {
        this.#resume = () => {
          if (this.#files.length >= waitingFilesMax) return;
          this.#resume = () => undefined;
          done(null, chunk);
        };
        this.#resume();
      },
    });
    this.#discard = () => {
      request.unpipe(gate);
      request.resume();
    };
    this.#ended = new Promise<void>((resolve, reject) => {
      this.#fail = (fault) => {
        reject(fault);
        this.#files.forEach(({ file }) => file.destroy(fault));
        this.#discard();
      };
      busboy.once('finish', resolve);
    });
    this.begun = new Promise((resolve, reject) => {
      busboy.on('file', (name, file, filename) => this.#receivePart(name, file, filename, resolve));
      this.#ended.then(() => resolve(undefined), reject);
    });
    this.#ended
      .catch(() => undefined)
      .finally(() => {
        this.#isEnded = true;
        this.#onFile();
      });
    busboy.on('partsLimit', () =>
      this.#fail(createInvalidFault('the request has too many parts', `at most ${partsMax} parts`)),
    );
    busboy.on('error', (error) => this.#fail(createInterruptedFault(getErrorMessage(error))));
    // `request.complete` would not help: a body that has arrived completely is lost too, if it has not been read yet.
    finished(request, (error) => void (error && this.#fail(createInterruptedFault('the connection was closed'))));
    onIdleBody(request, () => this.#fail(createUploadIdleFault()));
    this.deadline = new TransferDeadline(clock, (fault) => this.#fail(fault));
    request.pipe(gate).pipe(busboy);
  }

  /**
   * Returns the JSON of `spec`. Adds the script from the part `code`, and the format `auto` if `spec` does not describe the part `input`.
   */
  async readSubmission(hasInput: boolean): Promise<unknown> {
    const spec = await this.#small.get('spec');
    const code = await this.#small.get('code');
    if (hasInput && spec === undefined && code === undefined)
      throw createInvalidFault('neither `spec` nor `code` was sent before the part `input`', partsOrder);
    const given = spec?.text === undefined ? {} : parseJson(spec.text, 'spec');
    if (typeof given !== 'object' || given === null || Array.isArray(given)) return given;
    const withInput = hasInput && !('input' in given) ? { ...given, input: { format: 'auto' } } : given;
    return code === undefined
      ? withInput
      : { ...withInput, code: await mergeCode('code' in given ? given.code : {}, code) };
  }

  async readArchive(): Promise<Uint8Array | undefined> {
    return (await this.#small.get('code'))?.archive;
  }

  #receivePart(
    name: string,
    file: BusboyFileStream,
    filename: string | undefined,
    begin: (input: AsyncIterable<InputFile>) => void,
  ): void {
    // An incomplete body emits an error. Without this listener, the error would end the process.
    file.on('error', () => undefined);
    const refused = this.#findFault(name);
    if (refused !== undefined) {
      file.resume();
      this.#fail(refused);
    } else if (name === 'input') {
      this.#files.push({ name: filename?.slice(-nameCharsMax) ?? 'the input', file });
      this.#onFile();
      if (!this.#hasInput) begin(this.#readFiles());
      this.#hasInput = true;
    } else {
      this.#small.set(name, this.#readSmallPart(name, file, filename));
    }
  }

  #findFault(name: string): Fault | undefined {
    const shown = JSON.stringify(String(name).slice(0, 60));
    if (this.#hasInput && name !== 'input')
      return createInvalidFault(`the part ${shown} was sent after \`input\``, partsOrder);
    if (name !== 'spec' && name !== 'code' && name !== 'input')
      return createInvalidFault(`the part ${shown} is unknown`, 'the parts spec, code and input');
    return this.#small.has(name) ? createInvalidFault(`the part ${shown} was sent twice`, 'each part once') : undefined;
  }

  #readSmallPart(name: string, file: BusboyFileStream, filename: string | undefined): Promise<SmallPart> {
    const part = this.#read(name, file).then((read) => ({ ...read, filename }));
    part.catch((error: unknown) =>
      this.#fail(error instanceof Fault ? error : createInterruptedFault(getErrorMessage(error))),
    );
    return part;
  }

  async #read(name: string, file: BusboyFileStream): Promise<{ text: string } | CodePart> {
    const chunks = this.#watchChunks(file);
    if (name === 'spec') return { text: (await collect(chunks, limits.specBytesMax, name)).toString('utf8') };
    return readCode(chunks, () => (this.release = this.enterLimiter()));
  }

  async *#watchChunks(file: BusboyFileStream): AsyncGenerator<Uint8Array, void> {
    for await (const chunk of file) {
      this.deadline.touch();
      yield chunk as Uint8Array;
    }
  }

  /** Yields the files of the input. Throws an error if the request is interrupted. */
  async *#readFiles(): AsyncGenerator<InputFile, void> {
    let isWhole = false;
    try {
      for (let next = await this.#waitForFile(); next !== undefined; next = await this.#waitForFile()) {
        yield { name: next.name, bytes: this.#readFile(next.file) };
        this.#files.shift();
        this.#resume();
      }
      isWhole = true;
    } finally {
      if (!isWhole) this.#discard();
    }
  }

  /** Resolves with the next file when it arrives, or with undefined at the end of the request. */
  async #waitForFile(): Promise<ArrivedFile | undefined> {
    if (this.#files.length === 0 && !this.#isEnded) await new Promise<void>((resolve) => (this.#onFile = resolve));
    if (this.#files.length === 0) await this.#ended;
    return this.#files[0];
  }

  async *#readFile(file: BusboyFileStream): AsyncGenerator<Uint8Array, void> {
    try {
      for await (const chunk of file) yield chunk as Uint8Array;
    } catch (error) {
      throw error instanceof Fault ? error : createInterruptedFault(getErrorMessage(error));
    }
  }
}

function createParser(request: Request): BusboyInstance {
  try {
    return new Busboy({
      headers: { ...request.headers, 'content-type': request.headers['content-type'] ?? '' },
      isPartAFile: () => true,
      preservePath: true,
      limits: { files: partsMax, parts: partsMax },
    });
  } catch (error) {
    throw createInterruptedFault(getErrorMessage(error));
  }
}

async function mergeCode(code: unknown, part: SmallPart): Promise<object> {
  const given = typeof code === 'object' && code !== null ? code : {};
  // A command has both: its text, and an archive or a bundle with the files that it uses.
  if ((part.source === undefined ? 'bundle' : 'text') in given)
    throw createInvalidFault('the script was sent twice: in spec.code and as the part `code`', 'only one of them');
  const named = { ...(part.filename !== undefined && { filename: part.filename }), ...given };
  if (part.source === undefined) return named;
  const { filename, language } = named as Readonly<Record<string, unknown>>;
  const [name = 'job.py', kind] = [filename, language].map((value) => (typeof value === 'string' ? value : undefined));
  return { ...named, text: await decodeSource(part.source, name, kind) };
}

const createInvalidFault = (message: string, expected: string): Fault =>
  new Fault('REQUEST_INVALID', message, { field: 'body', expected });

const createInterruptedFault = (reason: string): Fault =>
  new Fault('REQUEST_INVALID', `the multipart request was interrupted: ${reason.slice(0, 200)}`, {
    field: 'body',
    expected: 'a complete multipart/form-data body with the parts spec, code and input',
  });

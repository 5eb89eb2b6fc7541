/* Reads the XML files in the zip archive of a workbook. */
import { crc32 } from 'node:zlib';
import { SAXParser } from 'sax';
import { type Entry, type ZipFile, fromBufferPromise } from 'yauzl';
import { InputError } from '../input-error.js';

const mebibyte = 2 ** 20;

/** The limits of a workbook (bytes). */
export const workbookLimits = {
  /** The file is in memory, because its directory is at its end. */
  fileBytes: 128 * mebibyte,
  /** A sheet is read as a stream, so this limits only the time. */
  sheetBytes: 2_048 * mebibyte,
  /** The texts that cells share are in memory. */
  textBytes: 256 * mebibyte,
  /** The styles and the list of sheets are in memory. */
  otherBytes: 16 * mebibyte,
} as const;

/** The parser keeps the open elements and the current tag in memory, so both are limited. */
const depthMax = 64;
const tagCharsMax = 4 * mebibyte;

/** Receives the content of an XML file. Names have no prefix. */
export interface XmlHandler {
  open(name: string, attributes: Readonly<Record<string, string | undefined>>): void;
  text?(text: string): void;
  close?(name: string): void;
}

/** Returns the error for a workbook beyond a limit. `what` continues a sentence that begins with the name of the file. */
export const createSizeError = (name: string, what: string, bytesMax: number): InputError =>
  new InputError(`${name} ${what} more than ${bytesMax / mebibyte} MiB`, {
    hint: 'save the sheet as CSV, which can have any size',
  });

/** The zip archive of a workbook. */
export class Archive {
  private constructor(
    readonly name: string,
    private readonly zip: ZipFile,
    private readonly entries: ReadonlyMap<string, Entry>,
  ) {}

  /** @throws Error if the bytes are no zip archive. */
  static async open(name: string, bytes: Buffer): Promise<Archive> {
    const zip = await fromBufferPromise(bytes);
    if (zip.entryCount > 0xffff) throw new Error('it has too many parts');
    const entries = new Map<string, Entry>();
    for await (const entry of zip.eachEntry()) entries.set(entry.fileName.toLowerCase(), entry);
    return new Archive(name, zip, entries);
  }

  /** Parses a file. Yields after each piece. @throws InputError if it is larger than `bytesMax`; Error if it is missing or damaged. */
  async *parse(path: string, bytesMax: number, handler: XmlHandler): AsyncGenerator<void, void> {
    const entry = this.entries.get(path.toLowerCase());
    if (entry === undefined) throw new Error(`it has no part ${path}`);
    // The library checks that the data is not longer than its declared size.
    if (entry.uncompressedSize > bytesMax)
      throw createSizeError(this.name, `has a part ${path} that unpacks to`, bytesMax);
    const parser = createParser(handler);
    const decoder = new TextDecoder('utf-8', { fatal: true });
    let checksum = 0;
    for await (const chunk of (await this.zip.openReadStreamPromise(entry)) as AsyncIterable<Buffer>) {
      checksum = crc32(chunk, checksum);
      parser.write(decoder.decode(chunk, { stream: true }));
      yield;
    }
    if (checksum !== entry.crc32) throw new Error(`${path} has a wrong checksum`);
    parser.close();
  }

  /** Parses a small file. @throws the errors of {@link parse}. */
  async read(path: string, handler: XmlHandler): Promise<void> {
    const pieces = this.parse(path, workbookLimits.otherBytes, handler);
    while ((await pieces.next()).done !== true);
  }
}

const removePrefix = (name: string): string => name.slice(name.indexOf(':') + 1);

function createParser(handler: XmlHandler) {
  const parser = new SAXParser(true, { strictEntities: true, position: false });
  let depth = 0;
  let tagChars = 0;
  parser.onerror = (error) => {
    throw error;
  };
  parser.onopentag = ({ name, attributes }) => {
    if (++depth > depthMax) throw new Error('its XML is nested too deeply');
    tagChars = 0;
    handler.open(removePrefix(name), attributes);
  };
  parser.onclosetag = (name) => {
    depth -= 1;
    handler.close?.(removePrefix(name));
  };
  parser.ontext = parser.oncdata = (text) => handler.text?.(text);
  return {
    write(text: string): void {
      if ((tagChars += text.length) > tagCharsMax) throw new Error('its XML has too long an element');
      parser.write(text);
    },
    close: (): void => void parser.close(),
  };
}

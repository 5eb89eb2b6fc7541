import { toUnpackedName } from './core/compression.js';
import { type FormatOptions, detectDialect } from './core/table-dialect.js';
import { InputError } from './input-error.js';
import { headBytesMax, openInput, workbookName } from './open-input.js';
import { peek } from './peek.js';
import type { InputFile } from './read-items.js';
import type { TableForm } from './table-format.js';

/**
 * Finds out how the first file of an input is saved, if its name ends in `.csv` or `.tsv`. A table of results gets the same form, so that
 * the user's spreadsheet opens it. Returns all files, including the first one.
 * @throws any error of the files.
 */
export async function peekTableForm(
  files: AsyncIterable<InputFile>,
  options: FormatOptions,
): Promise<{ files: AsyncIterable<InputFile>; form: TableForm | undefined; isWorkbook?: boolean }> {
  const rest = files[Symbol.asyncIterator]();
  const next = await rest.next();
  async function* replay(...first: InputFile[]): AsyncGenerator<InputFile, void> {
    try {
      yield* first;
      yield* { [Symbol.asyncIterator]: () => rest };
    } finally {
      await rest.return?.();
    }
  }
  if (next.done === true) return { files: replay(), form: undefined };
  const { name } = next.value;
  if (!/\.[ct]sv$/i.test(toUnpackedName(name)))
    return { files: replay(next.value), form: undefined, isWorkbook: workbookName.test(name) };
  // A few bytes more than the head show that the head is not the whole file.
  const { head, bytes } = await peek(next.value.bytes, { bytesMax: 2 * headBytesMax });
  return { files: replay({ name, bytes }), form: await detectForm(name, head, options) };
}

async function detectForm(name: string, head: Uint8Array, options: FormatOptions): Promise<TableForm | undefined> {
  try {
    const file = await openInput(name, ReadableStream.from([head]), options);
    file.close();
    const dialect = detectDialect(file, options);
    const form = {
      ...('delimiter' in dialect && dialect.delimiter === ';' && { hasSemicolons: true }),
      // Excel reads a file without the mark in the encoding of the system, but results are always UTF-8.
      ...(!file.isPlainUtf8 && { hasByteOrderMark: true }),
      ...(/^[^\n]*\r\n/.test(file.head) && { hasCrlf: true }),
    };
    return Object.keys(form).length > 0 ? form : undefined;
  } catch (error) {
    // The reader of the items reports this error.
    if (error instanceof InputError) return undefined;
    throw error;
  }
}

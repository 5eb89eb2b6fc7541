/* Stores the paths that the items of a job name, before the cluster gets the items (ADR 105). */
import { statSync } from 'node:fs';
import { Readable } from 'node:stream';
import { type FileItem, limits } from '@das/contracts';
import { type FormatOptions, InputSummary, readItems } from '@das/input';
import { tryOr } from '@das/kernel';
import { yieldTurn } from '@das/platform/basics';
import { type ItemPaths, toStamp } from '@das/workspace';
import type { InputPart } from '../client/multipart.js';
import { UsageError } from '../core/parse.js';
import type { TypedFile } from '../input/find-files.js';
import type { FileList } from '../input/list-files.js';
import type { Draft } from './mode.js';

/** Items beyond this much input grant nothing (bytes), so that a large input is not parsed twice. Their parts run in place. */
const inputBytesMax = 128 * 1024 * 1024;
/** Matches a JSON string. The group is set for a key. */
const jsonString = /"[^"\\]*(?:\\.[^"\\]*)*"(\s*:)?/g;

/** Returns the texts in the JSON of items. */
export function listItemTexts(json: string): string[] {
  const texts: string[] = [];
  for (const [text, key] of json.matchAll(jsonString))
    if (key === undefined)
      texts.push(text.includes('\\') ? tryOr(() => JSON.parse(text) as string, '') : text.slice(1, -1));
  return texts;
}

/** Stores the paths of the files and the grid of a job. Returns its input, which stores its paths while it is read. @throws file system errors. */
export function grantItems({ spec, list, input, program }: Draft, paths: ItemPaths): Draft['input'] {
  const options = (spec['input'] ?? {}) as Omit<FormatOptions, 'format'> & {
    readonly format?: FormatOptions['format'] | 'files';
    readonly grid?: readonly string[];
  };
  paths.addFolders(list?.folders ?? []);
  paths.add(list?.files.map(({ typed }) => typed) ?? []);
  paths.add(options.grid?.flatMap((axis) => axis.slice(axis.indexOf('=') + 1).split(',')) ?? []);
  const { format = 'auto' } = options;
  if (format === 'files') return input;
  const command = program?.spec['command'] as { readonly values?: { readonly fields?: string } } | undefined;
  const readsLines = command !== undefined && command.values?.fields === undefined;
  let bytesLeft = inputBytesMax;
  async function* watch({ name, open }: InputPart): AsyncGenerator<Uint8Array, void> {
    const chunks: Uint8Array[] = [];
    for await (const chunk of open()) {
      if ((bytesLeft -= chunk.length) >= 0) chunks.push(chunk);
      yield chunk;
    }
    // The cluster reports an input that is not valid.
    await grantInput(
      { name, chunks, isWhole: bytesLeft >= 0 },
      { ...options, format: format as FormatOptions['format'], readsLines },
      paths,
    ).catch(() => undefined);
  }
  return input?.map((part) => ({ ...part, open: () => watch(part) }));
}

/** Reads the items of a file as the cluster does. The job starts only after its whole input has arrived. */
async function grantInput(
  { name, chunks, isWhole }: { readonly name: string; readonly chunks: Uint8Array[]; readonly isWhole: boolean },
  options: FormatOptions & { readonly readsLines: boolean },
  paths: ItemPaths,
): Promise<void> {
  const files = Readable.from([{ name, bytes: Readable.from(chunks) }]);
  const all = { ...options, itemBytesMax: limits.itemBytesMax, summary: new InputSummary() };
  for await (const { format, lines } of readItems(files, all)) {
    const add = (text: string): void => paths.add(format === 'lines' ? text.split(/\r?\n/) : listItemTexts(text));
    let [rest, bytes] = [Buffer.of(), 0];
    for await (const chunk of lines) {
      const joined = Buffer.concat([rest, chunk]);
      const end = joined.lastIndexOf('\n') + 1;
      add(joined.toString('utf8', 0, end));
      rest = joined.subarray(end);
      // A compressed file grows. A cut line would name another path, so it is dropped.
      if ((bytes += chunk.length) > inputBytesMax || rest.length > limits.itemBytesMax) return;
    }
    if (isWhole) add(rest.toString());
  }
}

/** Number of items in one write to the connection. Other tasks may run between two writes. */
const linesPerChunk = 256;

/** Yields one JSON line for each file of a job in place. No file is opened. @throws UsageError if a file has disappeared. */
export async function* readPathItems({ files, option }: FileList): AsyncGenerator<Uint8Array, void> {
  for (let at = 0; at < files.length; at += linesPerChunk) {
    const items = files.slice(at, at + linesPerChunk).map((file) => toItem(file, option));
    yield Buffer.from(items.map((item) => `${JSON.stringify(item)}\n`).join(''));
    await yieldTurn();
  }
}

function toItem({ path, name, typed }: TypedFile, field: string): FileItem {
  try {
    const stats = statSync(path, { bigint: true });
    return { name, bytes: Number(stats.size), path: typed, stamp: toStamp(stats) };
  } catch (thrown) {
    throw new UsageError(`${typed} cannot be read (${(thrown as NodeJS.ErrnoException).code})`, { field });
  }
}

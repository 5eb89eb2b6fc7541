/* Stores the paths that the items of a job name, before the cluster gets the items (ADR 29). */
import { statSync } from 'node:fs';
import { Readable } from 'node:stream';
import { type CommandSpec, type FileItem, limits } from '@das/contracts';
import { type FormatOptions, type ReadOptions, InputSummary, formatGridItems, parseGrid, readItems } from '@das/input';
import { tryOr } from '@das/kernel';
import { yieldTurn } from '@das/platform/basics';
import type { ItemPaths } from '@das/path-rules';
import { toStamp } from '@das/local-workspaces';
import type { InputPart } from '../client/multipart.js';
import { UsageError } from '../core/parse.js';
import type { TypedFile } from '../input/find-files.js';
import type { FileList } from '../input/list-files.js';
import type { Draft } from './mode.js';

/** Items beyond this much input grant nothing (bytes), so that a large input is not parsed twice. Their parts run locally. */
const inputBytesMax = 128 * 1024 * 1024;
/** Later items of a range or a grid grant nothing, because there can be billions of them. */
const generatedMax = 100_000;

type InputSpec = Omit<FormatOptions, 'format'> & {
  readonly format?: FormatOptions['format'] | 'files';
  readonly grid?: readonly string[];
  readonly range?: readonly [from: number, to: number];
};

function listGenerated({ range: [from, to] = [0, 0], grid }: InputSpec, isCommand: boolean): string[] {
  const items = Array.from({ length: isCommand ? Math.min(to - from, generatedMax) : 0 }, (_, at) => `${from + at}`);
  // The cluster reports a grid that is not valid.
  const axes = grid ? tryOr(() => parseGrid(grid, isCommand, limits.itemBytesMax), []) : [];
  for (const item of formatGridItems(axes)) if (items.push(item) === generatedMax) break;
  return items;
}

/** Stores the files, the range and the grid of a job. Returns its input, which stores its items while it is read. @throws file system errors. */
export function grantItems({ spec, list, input, program }: Draft, paths: ItemPaths): Draft['input'] {
  const options = (spec['input'] ?? {}) as InputSpec;
  const command = program?.spec['command'] as Partial<CommandSpec> | undefined;
  const files = list?.files.map(({ typed }) => typed) ?? [];
  paths.addWords([...(list?.folders ?? []), ...files]);
  if (command !== undefined) paths.addItems(files.map((typed) => JSON.stringify(typed)));
  paths.addItems(listGenerated(options, command !== undefined));
  const { format = 'auto' } = options;
  if (format === 'files') return input;
  const text = command && [new TextDecoder().decode(program?.code.bytes), ...(command.words ?? [])].join(' ');
  const readsLines = command !== undefined && command.items !== 'json';
  const isNamedField = (field: string): boolean => text?.includes(`{${field}`) === true;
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
      { ...options, format: format as FormatOptions['format'], readsLines, isNamedField },
      paths,
    ).catch(() => undefined);
  }
  return input?.map((part) => ({ ...part, open: () => watch(part) }));
}

/** Reads the items of a file as the cluster does. The job starts only after its whole input has arrived. */
async function grantInput(
  { name, chunks, isWhole }: { readonly name: string; readonly chunks: Uint8Array[]; readonly isWhole: boolean },
  options: FormatOptions & Pick<ReadOptions, 'readsLines' | 'isNamedField'>,
  paths: ItemPaths,
): Promise<void> {
  const files = Readable.from([{ name, bytes: Readable.from(chunks) }]);
  const all = { ...options, itemBytesMax: limits.itemBytesMax, summary: new InputSummary() };
  for await (const { format, lines } of readItems(files, all)) {
    const toJson = (line: string): string => (format === 'lines' ? JSON.stringify(line) : line);
    const add = (text: string): void => paths.addItems(text.split(/\r?\n/).slice(0, -1).map(toJson).filter(Boolean));
    let rest = Buffer.of();
    let bytes = 0;
    for await (const chunk of lines) {
      const joined = Buffer.concat([rest, chunk]);
      const end = joined.lastIndexOf('\n') + 1;
      add(joined.toString('utf8', 0, end));
      rest = joined.subarray(end);
      // A compressed file grows. A cut line would name another path, so it is dropped.
      if ((bytes += chunk.length) > inputBytesMax || rest.length > limits.itemBytesMax) return;
    }
    if (isWhole && rest.length > 0) add(`${rest.toString()}\n`);
  }
}

/** Number of items in one write to the connection. Other tasks may run between two writes. */
const linesPerChunk = 256;

/** Yields one JSON line for each file of a workspace job. No file is opened. @throws UsageError if a file has disappeared. */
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

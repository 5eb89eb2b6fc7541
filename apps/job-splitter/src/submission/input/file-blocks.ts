import { Fault, type FileItem, fileItemSchema, findFileObject, limits, parseValid } from '@das/contracts';
import { type InputFile, type InputSummary, peek } from '@das/input';
import type { Clock } from '@das/kernel';
import { type ObjectClient, createObjectNotFoundFault } from '@das/objects';
import { type Block, BlockBuilder } from '../block-builder.js';
import { createArchiveFault, isTar, readTarItems, tarHeadBytes } from './tar-files.js';

/** Maximum number of files whose objects are requested together. */
const batchMax = 1_000;
const newline = 0x0a;

/**
 * Divides a list of items into blocks. Each item is a file. Checks that the object of each file is stored, and adds its size to the item.
 * Each block lists its objects, so that they are kept as long as the job. Yields an empty list for data that completes no block.
 * Stops reading after `sample` items. The result can contain more items, because they arrive in batches, which are not cut.
 * @throws Fault REQUEST_INVALID for an invalid item; OBJECT_NOT_FOUND with the name of the file; any error of the upload.
 */
export async function* cutFiles(
  files: AsyncIterable<readonly FileItem[]> | Iterable<readonly FileItem[]>,
  objects: ObjectClient,
  {
    sample = Infinity,
    takesPaths = false,
  }: { readonly sample?: number | undefined; readonly takesPaths?: boolean } = {},
): AsyncIterable<readonly Block[]> {
  const builder = new BlockBuilder();
  const waiting: Array<readonly string[]> = [];
  const withObjects = (block: Block): Block => {
    const own = new Set(waiting.splice(0, block.to - block.from).flat());
    return own.size === 0 ? block : { ...block, objects: [...own] };
  };
  for await (const batch of files) {
    for (const item of batch) checkFileForm(item, takesPaths);
    for (const item of await withSizes(batch, objects)) {
      waiting.push(listObjects([item]));
      const complete = builder.add(Buffer.from(JSON.stringify(item)));
      if (complete.length > 0) yield complete.map(withObjects);
    }
    yield [];
    if (builder.items >= sample) break;
  }
  yield builder.flush().map(withObjects);
}

/** @throws Fault REQUEST_INVALID unless the file is a path outside a sandbox, or has its content in a sandbox job. */
export function checkFileForm({ name, path }: Pick<FileItem, 'name' | 'path'>, takesPaths: boolean): void {
  if (takesPaths && path === undefined)
    throw new Fault(
      'REQUEST_INVALID',
      `${name}: outside a sandbox, a job takes the paths of its files, not their content`,
      {
        field: 'input',
        hint: 'send each file as {"name", "bytes", "path"}, or use --sandbox',
      },
    );
  if (!takesPaths && path !== undefined)
    throw new Fault('REQUEST_INVALID', `${name}: a sandbox job takes the content of its files, not their paths`, {
      field: 'input',
      hint: 'store the content as an object, or send a tar archive of the files',
    });
}

/** Returns the objects that hold the content of some files. */
const listObjects = (files: readonly FileItem[]): string[] => files.flatMap((file) => findFileObject(file) ?? []);

/** Adds the size to each file. @throws Fault OBJECT_NOT_FOUND; REQUEST_INVALID if a file is not inside of its pack. */
async function withSizes(batch: readonly FileItem[], objects: ObjectClient): Promise<FileItem[]> {
  const found = await objects.find([...new Set(listObjects(batch))]);
  const stored = new Map(found.map(({ sha256, bytes }) => [sha256, bytes]));
  return batch.map((item) => {
    if (item.path !== undefined) return item;
    const object = findFileObject(item);
    const bytes = object === undefined ? getInlineSize(item) : stored.get(object);
    if (bytes === undefined) throw createObjectNotFoundFault(object ?? '', `the content of ${item.name}`);
    if (item.pack === undefined) return { ...item, bytes };
    checkPlace(item.name, item.pack.offset + (item.bytes ?? 0), bytes);
    return item;
  });
}

function checkPlace(name: string, end: number, packBytes: number): void {
  if (end <= packBytes && packBytes <= limits.packBytesMax) return;
  throw new Fault('REQUEST_INVALID', `${name} ends at byte ${end} of a pack that has ${packBytes} bytes`, {
    field: 'input',
    expected: `a file inside of its pack, and a pack of at most ${limits.packBytesMax} bytes`,
  });
}

const getInlineSize = ({ text, base64 = '' }: FileItem): number =>
  text === undefined ? Buffer.byteLength(base64, 'base64') : Buffer.byteLength(text);

/**
 * Reads items that are files. Each upload is either NDJSON, in which each line describes a file, or a tar archive of the files. Blank lines
 * are ignored.
 * @throws Fault REQUEST_INVALID with the number of the line; any error of {@link readTarItems}.
 */
export async function* readFileItems(
  uploads: AsyncIterable<InputFile>,
  summary: InputSummary,
  objects: ObjectClient,
  clock: Clock,
  takesPaths = false,
): AsyncGenerator<readonly FileItem[], void> {
  let batch: FileItem[] = [];
  let line = 0;
  for await (const { name, bytes } of uploads) {
    summary.addList(name);
    const peeked = await peek(bytes, { bytesMax: tarHeadBytes });
    if (isTar(peeked.head)) {
      // Reading the archive stores its files, so the check comes first.
      checkFileForm({ name }, takesPaths);
      yield* readTarItems(peeked.bytes, objects, clock);
      continue;
    }
    for await (const text of readLines(peeked.bytes)) {
      line += 1;
      if (text.trim() === '') continue;
      batch.push(parseItem(text, line));
      if (batch.length < batchMax) continue;
      yield batch;
      batch = [];
    }
  }
  yield batch;
}

function parseItem(text: string, line: number): FileItem {
  const hint = 'expected {"name":"a.jpg","object":"<sha256>"}';
  return parseValid(fileItemSchema, parseLine(text, line), `line ${line} of the input`, hint);
}

function parseLine(text: string, line: number): unknown {
  try {
    return JSON.parse(text);
  } catch {
    if (/[\0\uFFFD]/.test(text))
      throw createArchiveFault(
        'the input is neither text nor a tar archive',
        'create the archive with tar c, not with tar cz',
      );
    throw new Fault('INPUT_NOT_JSON', `line ${line} of the input is not JSON: ${text.slice(0, 200)}`, {
      line,
      hint: 'with the format `files`, send a tar archive of the files (tar c), or one JSON object per file and line',
    });
  }
}

async function* readLines(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<string, void> {
  let rest = Buffer.alloc(0);
  for await (const chunk of bytes) {
    const all = Buffer.concat([rest, chunk]);
    let from = 0;
    for (let to = all.indexOf(newline); to >= 0; to = all.indexOf(newline, from)) {
      yield all.toString('utf8', from, to);
      from = to + 1;
    }
    rest = all.subarray(from);
    if (rest.length > limits.itemBytesMax)
      throw new Fault('INPUT_ITEM_TOO_LARGE', `a line of the input is larger than ${limits.itemBytesMax} bytes`);
  }
  if (rest.length > 0) yield rest.toString('utf8');
}

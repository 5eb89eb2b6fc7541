import { statSync } from 'node:fs';
import type { FileItem } from '@das/contracts';
import { yieldTurn } from '@das/platform/basics';
import { toStamp } from '@das/workspace';
import { UsageError } from '../core/parse.js';
import type { TypedFile } from '../input/find-files.js';
import type { FileList } from '../input/list-files.js';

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

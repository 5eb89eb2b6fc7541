/* Reads the items of a job on this machine, for `--dry-run`. */
import { limits } from '@das/contracts';
import { InputError, formatGridItems, parseGrid } from '@das/input';
import { UsageError, parseRange } from '../../core/parse.js';
import type { Upload } from '../input.js';
import { readLiveItems } from '../pipe/live-items.js';

/** The first items as JSON, and the number of all. */
export interface ItemPreview {
  readonly first: readonly string[];
  readonly count: number;
}

interface Source {
  readonly upload: Upload | undefined;
  readonly range?: string | undefined;
  readonly grid?: readonly string[] | undefined;
  /** The text of the command. Undefined for a script with functions. */
  readonly command: string | undefined;
}

/** Number of items that a preview shows. */
const shownMax = 10;

/** Counts the items up to `countMax`. @throws UsageError if the input is not valid. */
export async function previewItems(source: Source, countMax: number): Promise<ItemPreview> {
  if (source.range !== undefined) {
    const [from, to] = parseRange(source.range);
    const count = Math.min(to - from, countMax);
    return { count, first: Array.from({ length: Math.min(count, shownMax) }, (_, at) => String(from + at)) };
  }
  const first: string[] = [];
  let count = 0;
  try {
    for await (const item of readAll(source)) {
      if (count < shownMax) first.push(item);
      if ((count += 1) >= countMax) break;
    }
  } catch (error) {
    throw error instanceof InputError ? new UsageError(error.message, { field: '--grid', ...error.details }) : error;
  }
  return { first, count };
}

async function* readAll({ upload, grid, command }: Source): AsyncGenerator<string, void> {
  if (grid !== undefined) yield* formatGridItems(parseGrid(grid, command !== undefined, limits.itemBytesMax));
  for (const { typed } of upload?.list?.files ?? []) yield JSON.stringify(typed);
  if (upload === undefined || !('format' in upload.input) || upload.input.format === 'files') return;
  const isNamedField = (field: string): boolean => command?.includes(`{${field}`) === true;
  const options = { ...upload.input, format: upload.input.format, readsLines: command !== undefined, isNamedField };
  for (const { name, open } of upload.parts) yield* readLiveItems(open(), { ...options, isLive: false }, name);
}

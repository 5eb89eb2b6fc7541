import { resolve } from 'node:path';
import type { JobSpec } from '@das/contracts';
import { filePathCharsMax } from '@das/contracts/file-protocol';
import { tryOr } from '@das/kernel';

function parseItem(line: string): unknown {
  return tryOr((): unknown => JSON.parse(line), line);
}

/** The columns of a table and the axes of a grid are the values of an object. */
const listTexts = (item: unknown): string[] =>
  (typeof item === 'object' && item !== null ? Object.values(item) : [item]).filter((one) => typeof one === 'string');

/** Returns the absolute paths that the items of a page can name. The items of `--files` name one path each. */
export function listItemPaths(page: Uint8Array, folder: string, input: JobSpec['input']): string[] {
  const areFiles = input.kind === 'blocks' && input.files === true;
  const items = new TextDecoder().decode(page).split('\n').filter(Boolean).map(parseItem);
  return items
    .flatMap((item) => listTexts(areFiles ? (item as { readonly path?: unknown } | null)?.path : item))
    .map((text) => resolve(folder, text))
    .filter((path) => path.length <= filePathCharsMax && !path.includes('\0'));
}

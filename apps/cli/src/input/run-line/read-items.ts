/* Reads the items of a job on this machine, as the cluster would. */
import { type CommandSpec, limits } from '@das/contracts';
import { findWordFields } from '@das/contracts/parallel';
import { InputError, formatGridItems, listMembers, parseGrid } from '@das/input';
import { UsageError } from '../../core/parse.js';
import type { ItemPlan } from '../../plan/items.js';
import type { Upload } from '../input.js';
import { readLiveItems } from '../live-items.js';

interface Source extends Pick<ItemPlan, 'range' | 'grid'> {
  readonly upload: Upload | undefined;
  /** Undefined for a script with functions. */
  readonly command:
    | (Pick<CommandSpec, 'run'> & { readonly text: string; readonly words?: readonly string[] | undefined })
    | undefined;
}

/** Yields the JSON text of each item. A file is only its path. @throws UsageError if the input is not valid. */
export async function* readAllItems(source: Source): AsyncGenerator<string, void> {
  const { upload, range, grid, command } = source;
  const [from, to] = range ?? [0, 0];
  for (let item = from; item < to; item += 1) yield String(item);
  if (grid !== undefined) yield* listGridItems(grid, command !== undefined);
  for (const { typed } of upload?.list?.files ?? []) yield JSON.stringify(typed);
  if (upload === undefined || !('format' in upload.input) || upload.input.format === 'files') return;
  const names = await listUsedNames(command);
  const isNamedField = (field: string): boolean => names.includes(field);
  const options = { ...upload.input, format: upload.input.format, readsLines: command !== undefined, isNamedField };
  for (const { name, open } of upload.parts) yield* readLiveItems(open(), { ...options, isLive: false }, name);
}

function listGridItems(grid: readonly string[], isText: boolean): Iterable<string> {
  try {
    return formatGridItems(parseGrid(grid, isText, limits.itemBytesMax));
  } catch (error) {
    throw error instanceof InputError ? new UsageError(error.message, { field: '--grid', ...error.details }) : error;
  }
}

/** Returns whether an input is a pipe. */
export const isReadOnce = (upload: Upload | undefined): boolean =>
  upload !== undefined && (upload.close !== undefined || 'open' in upload.input);

/** Returns the names in braces that are fields of the items. A pipe can be read only once, so each name counts for it. @throws UsageError. */
export async function readFieldNames(source: Source): Promise<readonly string[]> {
  const isPiped = isReadOnce(source.upload);
  const names = await listUsedNames(source.command, isPiped);
  if (names.length === 0 || isPiped) return names;
  for await (const item of readAllItems(source)) return names.filter((name) => listMembers(item)?.has(name));
  return [];
}

/** With `isStrict`, omits the texts in braces that look like code. */
async function listUsedNames(command: Source['command'], isStrict = false): Promise<string[]> {
  const { run, text = '', words = [] } = command ?? {};
  if (!/\{[^}./#]/.test([text, ...words].join(' '))) return [];
  const uses = run === 'shell' ? (await import('@das/workers/command')).findShellFields(text) : findWordFields(words);
  return uses
    .filter(
      ({ kind, name }) => kind === 'required' || (kind === 'possible' && !(isStrict && /\.\.|[,:;$"=]/.test(name))),
    )
    .flatMap(({ name, modifier }) => [...new Set([name, name + modifier])]);
}

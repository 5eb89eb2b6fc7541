/* Joins several lines to one item, for `-n`, `-X` and their relatives. */
import type { ItemOptions } from '@das/gnu-options';
import type { Batches } from './lines.js';

/** The values of one line, or of one combination of lines. */
export type Row = readonly string[];

/** What determines how many rows a command can get. */
export interface CommandSizeLimits {
  /** The size that a value adds to the text of the command, without the value itself (bytes). */
  readonly bytesPerValue: number;
  /** The number of places in which the command has each value. */
  readonly uses: number;
  readonly commandBytes: number;
  /** The number of commands among which `-m` and `-X` divide the last rows. */
  readonly slots: number;
  /** Is called whenever an item gets fewer rows than were asked for. */
  readonly onCut: () => void;
}

/** Linux accepts 128 KiB in one argument, which has the text of the command. */
const commandBytesMax = 125_000;

/** With `-j0`, GNU parallel starts about this many commands, because each needs four of 1,024 file descriptors. */
const unlimitedCommands = 250;

/** Returns the number of commands that GNU parallel would run at once with this value of `-j`. */
export function countCommands(jobs: string | undefined, cores: number): number {
  const number = parseFloat(jobs ?? '');
  if (jobs === undefined || Number.isNaN(number)) return cores;
  if (/^[+-]/.test(jobs)) return Math.max(cores + number, 1);
  return Math.ceil(jobs.endsWith('%') ? (cores * number) / 100 : number) || unlimitedCommands;
}

/** Returns whether an item can have several rows, or none. */
export const isGrouped = ({ groupSize, lineCount, grouping }: ItemOptions): boolean =>
  (groupSize ?? lineCount ?? (grouping === undefined ? 1 : Infinity)) !== 1;

/** Yields the values of each item. */
export async function* groupRows(
  batches: Batches<Row>,
  options: ItemOptions,
  room: CommandSizeLimits,
): AsyncGenerator<Row[], void> {
  const { groupSize, lineCount, grouping } = options;
  const rowsMax = Math.max(groupSize ?? lineCount ?? Infinity, 1);
  let group: Row[] = [];
  let bytes = room.commandBytes;
  const take = (): Row => ((bytes = room.commandBytes), group.splice(0).flat());
  for await (const rows of batches) {
    const items: Row[] = [];
    for (const row of rows) {
      const added = row.reduce((sum, value) => sum + room.bytesPerValue + room.uses * Buffer.byteLength(value), 0);
      const isFull = group.length > 0 && bytes + added > commandBytesMax;
      if (isFull && group.length < rowsMax && rowsMax < Infinity) room.onCut();
      if (isFull || group.length === rowsMax) items.push(take());
      group.push(row);
      bytes += added;
    }
    // A full group waits only if it may be the last one, which is divided.
    yield group.length === rowsMax && grouping !== 'spread' ? [...items, take()] : items;
  }
  const size = grouping === 'spread' ? Math.ceil(group.length / room.slots) : group.length;
  const last: Row[] = [];
  for (; group.length > 0; group = group.slice(size)) last.push(group.slice(0, size).flat());
  yield last;
}

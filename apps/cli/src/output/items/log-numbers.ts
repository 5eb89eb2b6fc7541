/* A job log that belongs to no series of this folder connects its lines with the items only by their numbers (ADR 26). */
import { decodeExactly } from '@das/bundles';
import { toOneLine } from '@das/kernel';
import { readLoggedCommands } from '@das/gnu-options';
import { UsageError } from '../../core/parse.js';

/** Returns the command of one item for a value of `{%}`. */
export type SlotCommand = (slot: number) => string;

/** The length of a command in a message. */
const shownCharsMax = 200;

/** Versions of GNU parallel quote a value in different ways, and a log has a zero byte for each line end. */
const removeQuoting = (command: string): string => command.replaceAll(/['"\\\s\0]/g, '');

const show = (command: string): string => `\`${toOneLine(command).slice(0, shownCharsMax)}\``;

/**
 * Checks that each number of a log still means the same item. After `gzip ::: *.txt` was interrupted, the pattern finds fewer files, so their
 * numbers have moved. `log` has one character for each byte, and `commands` yields the command of each item.
 * @throws UsageError at the first difference.
 */
export async function checkLogNumbers(log: string, commands: AsyncIterable<SlotCommand>): Promise<void> {
  const logged = readLoggedCommands(decodeExactly(Buffer.from(log, 'latin1')));
  let number = 0;
  for await (const format of commands) {
    number += 1;
    const before = logged.get(number);
    if (before === undefined || matchesInAnySlot(removeQuoting(before), format)) continue;
    throw new UsageError(
      `item ${number} is now ${show(format(1))}, but the joblog has ${show(before)} for that number. The log comes from ` +
        'another folder, program or mode, so only these numbers say which items are done. No item has started',
      {
        hint: 'if your items no longer include the finished ones, repeat the line without --resume. If only the command has changed, add --yes',
      },
    );
  }
}

/** An item gets whichever slot is free, so the log can have any number in the places of `{%}`. */
function matchesInAnySlot(logged: string, format: SlotCommand): boolean {
  const first = removeQuoting(format(1));
  if (first === logged) return true;
  const second = removeQuoting(format(2));
  const place = first.split('').findIndex((sign, at) => sign !== second[at]);
  if (place < 0) return false;
  // Other digits can follow the slot, as in `{%}{#}`.
  const digits = /^\d{0,9}/.exec(logged.slice(place))![0];
  const slots = Array.from(digits, (_, at) => Number(digits.slice(0, at + 1)));
  return slots.some((slot) => removeQuoting(format(slot)) === logged);
}

import type { Habit } from './habit.js';

/** The habits that say what the items are, and how a command gets them. */
export const itemHabits: readonly Habit[] = [
  {
    names: '--colsep --col-sep -C',
    value: 'REGEXP',
    meaning: 'Each line is divided into `{1}`, `{2}` and so on.',
    translate: (value) => ({ flags: [`--colsep=${value}`] }),
  },
  { names: '-a --arg-file', value: 'FILE', hint: 'give the file with --input FILE' },
  { names: '-0 --null', hint: 'write one item in each line' },
  { names: '-d --delimiter', value: 'TEXT', hint: 'for the fields of a table, use --colsep' },
  { names: '-q --quote', hint: 'write: das run --command -- PROGRAM ARGUMENT… ::: ITEM…' },
  { names: '--pipe', hint: 'if the command prints one line for each line, as tr does, use --line-by-line' },
];

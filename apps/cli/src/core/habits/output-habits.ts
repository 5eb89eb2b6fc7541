import type { Habit } from './habit.js';

/** The habits that shape the output. */
export const outputHabits: readonly Habit[] = [
  {
    names: '-k --keep-order -g --group --no-keep-order --no-k --silent',
    meaning: 'Nothing to do: the output of each item is printed as a whole, in the order of the items.',
    translate: () => ({}),
  },
  {
    names: '--will-cite --no-notice --nn --gnu --plain --compress',
    meaning: 'Nothing to do.',
    translate: () => ({}),
  },
  {
    names: '--tag',
    meaning: 'The item and a tab precede each line.',
    translate: (_, { tagString = '{}' }) => ({ tagString }),
  },
  {
    names: '--tag-string',
    value: 'TEXT',
    meaning: 'This text, which can have placeholders, and a tab precede each line.',
    translate: (tagString) => ({ tagString }),
  },
  {
    names: '-v',
    meaning: 'The command of each item precedes its output.',
    translate: () => ({ verbose: true }),
  },
  {
    names: '--line-buffer --line-buffered --lb -u --ungroup',
    meaning: 'Lines are printed while the items run.',
    translate: () => ({ lineBuffer: true }),
  },
  {
    names: '--bar --eta --progress',
    meaning: 'The bar is shown, also without a terminal.',
    translate: () => ({ bar: true }),
  },
  {
    names: '--joblog --jl',
    value: 'FILE',
    meaning: 'The file gets one line for each item, with the same columns.',
    translate: (joblog) => ({ joblog }),
  },
  {
    names: '--results --result --res',
    value: 'DIR',
    meaning: 'The folder gets the output of each item, in the same subfolders.',
    translate: (resultsDir) => ({ resultsDir }),
  },
  {
    names: '--resume-failed',
    meaning: 'Items that have succeeded before are skipped.',
    translate: () => ({ flags: ['--resume'], resumeFailed: true }),
  },
  {
    names: '--dry-run --dr',
    meaning: 'The commands are printed, and nothing runs.',
    translate: () => ({ flags: ['--dry-run'] }),
  },
];

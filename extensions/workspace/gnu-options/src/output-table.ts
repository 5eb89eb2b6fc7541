import { UsageError } from '@das/kernel';
import type { GnuOption } from './gnu-option.js';
import { checkPerl } from './refused-table.js';

const placeholderHint = 'use a placeholder, such as {}, {/.} or {#}';

/** For such a name, GNU parallel writes a table with its own columns. @throws UsageError. */
function checkResults(name: string): string {
  if (!/\.(csv|tsv|json)$/i.test(name)) return checkPerl(name, placeholderHint);
  throw new UsageError('--results writes only folders here', { hint: 'for a table, write -o FILE.csv in its place' });
}

/** The GNU options that shape the output. */
export const outputTable: readonly GnuOption[] = [
  {
    names: '-k --keep-order',
    meaning: 'Only `--line-buffer` needs it. Otherwise the output always has the order of the items.',
    translate: () => ({ keepsOrder: true }),
  },
  {
    names: '--will-cite --no-notice --nn --gnu --plain --compress -g --group --no-keep-order --no-k --silent',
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
    translate: (text) => ({ tagString: checkPerl(text, placeholderHint) }),
  },
  {
    names: '-v',
    meaning: 'The command of each item precedes its output.',
    translate: () => ({ verbose: true }),
  },
  {
    names: '-t --verbose',
    meaning: 'Like `-v`, but on standard error.',
    translate: () => ({ traces: true }),
  },
  {
    names: '--line-buffer --line-buffered --lb -u --ungroup',
    meaning: 'Lines are printed while the items run. Those of an interrupted item can repeat, with a note.',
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
    meaning: 'The file gets one line for each item, with the same columns. `--resume` skips its items by value.',
    translate: (joblog) => ({ joblog }),
  },
  {
    names: '--results --result --res',
    value: 'DIR',
    meaning: 'The folder gets the output of each item, in the same subfolders.',
    translate: (resultsDir) => ({ resultsDir: checkResults(resultsDir) }),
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

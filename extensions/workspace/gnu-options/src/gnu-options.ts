/* The table of the options of GNU parallel. The parser, the refusals and the page for users of GNU parallel follow from it. */
import { UsageError } from '@das/kernel';
import type { GnuOption, GnuSettings } from './gnu-option.js';
import { itemTable } from './item-table.js';
import { outputTable } from './output-table.js';
import { refusedTable } from './refused-table.js';
import { schedulingTable } from './scheduling-table.js';

export const gnuOptions: readonly GnuOption[] = [...schedulingTable, ...itemTable, ...outputTable, ...refusedTable];

/** GNU parallel accepts `--dry-run`, `--dryrun` and `--DryRun`, and also `--j` for `-j`. */
const normalize = (flag: string): string =>
  /^--?.$/.test(flag) ? flag.slice(-2) : `--${flag.replaceAll('-', '').toLowerCase()}`;

const byName = new Map(
  gnuOptions.flatMap((option) => option.names.split(' ').map((name) => [normalize(name), option])),
);

/** Returns the GNU option with this flag. */
export const findGnuOption = (flag: string): GnuOption | undefined => byName.get(normalize(flag));

/** Returns the only GNU option that has a long flag with this beginning, as `--keep` for `--keep-order`. */
export function findAbbreviated(flag: string): GnuOption | undefined {
  const start = normalize(flag);
  const found = new Set([...byName].flatMap(([name, option]) => (name.startsWith(start) ? [option] : [])));
  return found.size === 1 ? [...found][0] : undefined;
}

/** A GNU option in a command line. */
export interface UsedGnuOption {
  readonly option: GnuOption;
  /** The flag as it was typed. */
  readonly flag: string;
  readonly value: string;
}

/** The effect of all GNU options of a command line. */
export interface Translated {
  readonly flags: readonly string[];
  readonly options: GnuSettings & { readonly gnuNotes?: readonly string[] };
}

/** @throws UsageError that names all refused GNU options, or for an invalid value. */
export function translateGnuOptions(used: readonly UsedGnuOption[]): Translated {
  checkRefused(used);
  const allFlags: string[] = [];
  const notes = new Set<string>();
  let options: GnuSettings = {};
  for (const { option, value } of used) {
    const { flags = [], note, ...more } = 'translate' in option ? option.translate(value, options) : {};
    allFlags.push(...flags);
    if (note !== undefined) notes.add(note);
    options = { ...options, ...more };
  }
  return { flags: allFlags, options: notes.size === 0 ? options : { ...options, gnuNotes: [...notes] } };
}

function checkRefused(used: readonly UsedGnuOption[]): void {
  const hints = new Map(used.flatMap(({ option, flag }) => ('hint' in option ? [[flag, option.hint]] : [])));
  if (hints.size === 0) return;
  const flags = new Intl.ListFormat('en-GB').format(hints.keys());
  throw new UsageError(`das run does not have ${flags} of GNU parallel`, {
    hint: [...hints].map(([flag, hint]) => (hints.size === 1 ? hint : `${flag}: ${hint}`)).join('. '),
  });
}

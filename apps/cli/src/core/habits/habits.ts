/* The table of the options of GNU parallel. The parser, the refusals and the page for users of GNU parallel follow from it. */
import { UsageError } from '../parse.js';
import type { Habit, HabitOptions } from './habit.js';
import { itemHabits } from './item-habits.js';
import { outputHabits } from './output-habits.js';
import { refusedHabits } from './refused-habits.js';
import { schedulingHabits } from './scheduling-habits.js';

export const habits: readonly Habit[] = [...schedulingHabits, ...itemHabits, ...outputHabits, ...refusedHabits];

/** GNU parallel accepts `--dry-run`, `--dryrun` and `--DryRun`, and also `--j` for `-j`. */
const normalize = (flag: string): string =>
  /^--?.$/.test(flag) ? flag.slice(-2) : `--${flag.replaceAll('-', '').toLowerCase()}`;

const byName = new Map(habits.flatMap((habit) => habit.names.split(' ').map((name) => [normalize(name), habit])));

/** Returns the habit with this flag. */
export const findHabit = (flag: string): Habit | undefined => byName.get(normalize(flag));

/** Returns the only habit that has a long flag with this beginning, as `--keep` for `--keep-order`. */
export function findAbbreviated(flag: string): Habit | undefined {
  const start = normalize(flag);
  const found = new Set([...byName].flatMap(([name, habit]) => (name.startsWith(start) ? [habit] : [])));
  return found.size === 1 ? [...found][0] : undefined;
}

/** A habit in a command line. */
export interface UsedHabit {
  readonly habit: Habit;
  /** The flag as it was typed. */
  readonly flag: string;
  readonly value: string;
}

/** The effect of all habits of a command line. */
export interface Translated {
  readonly flags: readonly string[];
  readonly options: HabitOptions & { readonly habitNotes?: readonly string[] };
}

/** @throws UsageError that names all refused habits, or for an invalid value. */
export function translateHabits(used: readonly UsedHabit[]): Translated {
  checkRefused(used);
  const [allFlags, notes] = [[] as string[], new Set<string>()];
  let options: HabitOptions = {};
  for (const { habit, value } of used) {
    const { flags = [], note, ...more } = 'translate' in habit ? habit.translate(value, options) : {};
    allFlags.push(...flags);
    if (note !== undefined) notes.add(note);
    options = { ...options, ...more };
  }
  return { flags: allFlags, options: notes.size === 0 ? options : { ...options, habitNotes: [...notes] } };
}

function checkRefused(used: readonly UsedHabit[]): void {
  const hints = new Map(used.flatMap(({ habit, flag }) => ('hint' in habit ? [[flag, habit.hint]] : [])));
  if (hints.size === 0) return;
  const flags = new Intl.ListFormat('en-GB').format(hints.keys());
  throw new UsageError(`das run does not have ${flags} of GNU parallel`, {
    hint: [...hints].map(([flag, hint]) => (hints.size === 1 ? hint : `${flag}: ${hint}`)).join('. '),
  });
}

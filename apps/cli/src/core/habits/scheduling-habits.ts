import type { Habit } from './habit.js';

/** The habits that say when, where and how long items run. */
export const schedulingHabits: readonly Habit[] = [
  {
    names: '-j --jobs -P --max-procs',
    value: 'N',
    hint: 'omit it to run one item on each core, or set a limit with --concurrency N',
  },
  { names: '--delay', value: 'TIME', hint: 'limit the starts with --rate, as in --rate 10/s' },
];

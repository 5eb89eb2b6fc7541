import { UsageError, createValueError } from '@das/kernel';
import type { GnuOption } from './gnu-option.js';

const secondsOf: Readonly<Record<string, number>> = { ms: 0.001, s: 1, m: 60, h: 3_600, d: 86_400 };

/** Parses a time such as `.5`, `90s` or `1h30m`, and returns seconds. @throws UsageError. */
function parseSeconds(text: string, flag: string): number {
  const pieces = [...text.toLowerCase().matchAll(/(\d{1,9}(?:\.\d{0,9})?|\.\d{1,9})(ms|[smhd]|$)/gy)];
  if (pieces.length === 0 || pieces.map(([piece]) => piece).join('').length < text.length)
    throw createValueError(text, 'a duration', flag, 'a fixed time in seconds, or with units as in 1h30m');
  return pieces.reduce((sum, [, number, unit = '']) => sum + Number(number) * (secondsOf[unit] ?? 1), 0);
}

/** Returns the highest rate that keeps the starts this far apart. */
function toRate(text: string): string[] {
  const seconds = parseSeconds(text, '--delay');
  if (seconds === 0) return [];
  if (seconds > 3_600) throw createValueError(text, 'valid', '--delay', 'at most 1h');
  const [unit, period] = seconds < 0.01 ? ['s', 1] : ['h', 3_600];
  return [`--rate=${Math.min(999_999, Math.floor(period / seconds))}/${unit}`];
}

function toRetries(text: string): string[] {
  const tries = /^\d{1,3}$/.test(text) ? Number(text) : 0;
  if (tries < 1 || tries > 101)
    throw createValueError(text, 'valid', '--retries', 'the number of tries in all, from 1 (no retry) to 101');
  return [`--set=retries=${tries - 1}`];
}

const haltNumbers: Readonly<Record<string, string>> = {
  0: 'never',
  1: 'soon,fail=1',
  2: 'now,fail=1',
  '-1': 'soon,success=1',
  '-2': 'now,success=1',
};

function toHalt(text: string): string[] {
  const when = haltNumbers[text] ?? text.replace(/^\d+%$/, 'soon,fail=$&');
  if (/^never(,|$)/.test(when)) return [];
  if (!/[,=](success|done)\b/.test(when)) return [`--halt=${when.replace(/[,=]fail[,=]/, ',fail=')}`];
  throw new UsageError(`das run does not have --halt ${text} of GNU parallel; only failed items halt a job`, {
    field: '--halt',
    hint: 'to stop after the first lines of output, use: das run … | head -n 1',
  });
}

/** The GNU options that say when, where and how long items run. `das retry` has them too. */
export const schedulingTable: readonly GnuOption[] = [
  {
    names: '-j --jobs -P --max-procs',
    value: 'N',
    meaning:
      'A number limits the whole job, and can exceed the cores. With `-S`, it counts for each node, like `50%`, `+2`, `-1` and `0`.',
    translate: (value) => ({ flags: [`--jobs=${value}`] }),
  },
  {
    names: '-S --sshlogin',
    value: 'HOSTS',
    meaning:
      'The hosts need neither programs nor files. Your machine takes part too, unless you add `0/:` or transfer files.',
    translate: (value) => ({ flags: [`--sshlogin=${value}`] }),
  },
  {
    names: '--sshloginfile --slf',
    value: 'FILE',
    meaning: 'The same, but the file is read only at the start.',
    translate: (value) => ({ flags: [`--sshloginfile=${value}`] }),
  },
  {
    names: '--controlmaster -M --filter-hosts',
    meaning: 'No effect: each host always has one connection, and a job continues without a host that fails.',
    translate: () => ({}),
  },
  {
    names: '--halt --halt-on-error',
    value: 'WHEN',
    meaning: 'The same, except `success` and `done`. With `now`, running items get 2 s to end.',
    translate: (value) => ({ flags: toHalt(value) }),
  },
  {
    names: '--timeout',
    value: 'TIME',
    meaning: 'An item fails after this time. A percentage is refused.',
    translate: (value) => ({ flags: [`--timeout=${Math.round(1_000 * parseSeconds(value, '--timeout'))}ms`] }),
  },
  {
    names: '--retries',
    value: 'N',
    meaning: 'An item is tried N times in all. `0`, for endless tries, is refused.',
    translate: (value) => ({ flags: toRetries(value) }),
  },
  {
    names: '--delay',
    value: 'TIME',
    meaning: 'Items start at least this far apart.',
    translate: (value) => ({ flags: toRate(value) }),
  },
];

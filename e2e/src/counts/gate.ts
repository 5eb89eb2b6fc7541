// Compares measurements with `counts.json`. `UPDATE_COUNTS=1 npm test -- e2e/src/counts` rewrites that file.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** A measured value. Each recorded value from `min` to `max` agrees with it. */
export interface Count {
  readonly value: number;
  readonly min: number;
  readonly max: number;
}

type Table = Record<string, Record<string, number>>;

const file = join(__dirname, 'counts.json');

/** A count that depends neither on time nor on the machine. */
export const exactly = (value: number): Count => ({ value, min: value, max: value });

/** A size that most commits change a little. It may grow by a twentieth, and shrink by a tenth, before the file must follow. */
export const roughly = (value: number): Count => ({ value: Math.round(value), min: value / 1.05, max: value / 0.9 });

/** A count that depends on the programs of the machine, or on time. The file has its limit. */
export const atMost = (value: number): Count => ({ value, min: value, max: Infinity });

/** Fails unless the counts agree with the row `scenario` of the file. A name that is missing on one side has the value 0. */
export function expectCounts(scenario: string, counts: Readonly<Record<string, Count>>): void {
  const table = JSON.parse(readFileSync(file, 'utf8')) as Table;
  const recorded = table[scenario] ?? {};
  const settle = (name: string): number => {
    const { value, min, max } = counts[name] ?? exactly(0);
    const known = recorded[name] ?? 0;
    return min <= known && known <= max ? known : value;
  };
  const names = Object.keys({ ...recorded, ...counts }).sort();
  const row = Object.fromEntries(names.flatMap((name) => (settle(name) === 0 ? [] : [[name, settle(name)]])));
  if (process.env['UPDATE_COUNTS'] === '1')
    return writeFileSync(file, `${JSON.stringify({ ...table, [scenario]: row }, undefined, 2)}\n`);
  const hint = 'if the change is intended, run: UPDATE_COUNTS=1 npm test -- e2e/src/counts';
  expect({ hint, row }).toEqual({ hint, row: recorded });
}

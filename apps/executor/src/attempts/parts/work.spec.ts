import type { Assignment, JobSpec } from '@das/contracts';
import { toWork } from './work.js';

it('passes the number of the try to a script, and counts retries of an item as well as lost attempts', () => {
  const spec = {
    functions: { map: true },
    input: { kind: 'range', from: 0, to: 9 },
    options: {},
  } as unknown as JobSpec;
  const getTryNumber = (part: string, tries: number, attempt: number): number => {
    const assignment = { part, kind: 'map', from: 3, to: 4, tries, attempt } as unknown as Assignment;
    return toWork(spec, assignment, { signal: new AbortController().signal } as Parameters<typeof toWork>[2]).attempt;
  };
  expect(getTryNumber('map:3-4', 0, 1)).toBe(1);
  expect(getTryNumber('map:3-4', 0, 2)).toBe(2);
  expect(getTryNumber('map:3-4~1', 1, 1)).toBe(2);
  expect(getTryNumber('map:3-4~2', 2, 1)).toBe(3);
});

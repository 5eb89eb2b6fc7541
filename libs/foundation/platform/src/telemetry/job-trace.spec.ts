import type { PartId, JobId } from '@das/kernel';
import * as fc from 'fast-check';
import { createAttemptTraceparent, isSampledPart, createJobTraceparent } from './job-trace.js';

const isSampled = (from: number, to: number): boolean => isSampledPart({ kind: 'map', from, to });

const countTraced = (items: number, perPart: number): number => {
  let count = 0;
  for (let from = 0; from < items; from += perPart) if (isSampled(from, from + perPart)) count += 1;
  return count;
};

describe('the sampled parts of a job', () => {
  it('are all parts of a small job', () => expect(countTraced(1_000, 1)).toBe(1_000));

  it('are fewer than 1,100 for a million items, however they are divided', () => {
    for (const perPart of [1, 7, 100]) {
      const traced = countTraced(1_000_000, perPart);
      expect(traced).toBeGreaterThan(70);
      expect(traced).toBeLessThan(1_100);
    }
  });

  it('do not depend on how the other items are divided', () =>
    fc.assert(
      fc.property(
        fc.nat(1e9),
        fc.integer({ min: 2, max: 1e6 }),
        fc.integer({ min: 1, max: 1e6 }),
        (from, length, cut) => {
          const middle = from + Math.min(cut, length - 1);
          const to = from + length;
          expect(isSampled(from, to)).toBe(isSampled(from, middle) || isSampled(middle, to));
        },
      ),
    ));
});

describe('the parent of the spans of an attempt', () => {
  const job = '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01';
  const at = (from: number) => ({
    job: 'j-1' as JobId,
    generation: 1,
    part: `map:${from}-${from + 1}` as PartId,
    attempt: 1,
    kind: 'map' as const,
    from,
    to: from + 1,
  });

  it('is in the trace of the job, and is sampled if the part is selected', () => {
    expect(createAttemptTraceparent(job, at(3))).toMatch(/^00-4bf92f3577b34da6a3ce929d0e0e4736-[0-9a-f]{16}-01$/);
    expect(createAttemptTraceparent(job, at(999_999))).toMatch(/-00$/);
    expect(createAttemptTraceparent(job, at(3))).not.toBe(createAttemptTraceparent(job, { ...at(3), attempt: 2 }));
    expect(createAttemptTraceparent(undefined, at(3))).toBeUndefined();
  });

  it('is the job for spans of several attempts, and is sampled if one of them is selected', () => {
    expect(createJobTraceparent(job, 'j-1', [at(999_999), at(3)])).toMatch(/-01$/);
    expect(createJobTraceparent(job, 'j-1', [at(999_999)])).toMatch(/-00$/);
  });
});

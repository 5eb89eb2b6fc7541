import { type PendingOutputStats, describePendingOutput } from './pending-output.js';

const mib = 1024 * 1024;
const figures = (more: Partial<PendingOutputStats>): PendingOutputStats => ({
  memoryBytes: 3 * mib,
  memoryBytesMax: 2.5 * mib,
  full: false,
  spooledBytes: 9 * mib,
  spoolBytesMax: 10 * mib,
  trouble: undefined,
  folder: '/var/das/spool',
  ...more,
});

describe('the warning about buffered output', () => {
  it('is omitted while memory and disk work normally', () =>
    expect(describePendingOutput(figures({}))).toBeUndefined());

  it.each<[Partial<PendingOutputStats>, string, string]>([
    [
      { full: true },
      'written, holding',
      'no new attempts start, because 3.0 MiB of output are buffered in memory (limit: 2.5 MiB)',
    ],
    [
      { trouble: 'full' },
      'full',
      'output is buffered in memory, because the spool is full (9.0 MiB of 10.0 MiB): restore the database connection',
    ],
    [
      { trouble: { reason: 'no space left on device' } },
      'refused',
      'output is buffered in memory, because it cannot be written to /var/das/spool (no space left on device): free space there',
    ],
  ])('reports the problem and a solution: %p', (more, kind, words) => {
    expect(describePendingOutput(figures(more))).toEqual({ kind, words });
  });

  it('reports both problems', () => {
    const { kind, words } = describePendingOutput(figures({ full: true, trouble: 'full' })) ?? {};
    expect({ kind, words: words?.split('; ').length }).toEqual({ kind: 'full, holding', words: 2 });
  });
});

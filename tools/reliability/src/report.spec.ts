import type { PerformedFault, Recovery } from './recovery-times.js';
import { findMissedBounds, summarizeRuns, formatTable } from './report.js';
import type { SeededRun } from './session.js';

const fault: PerformedFault = {
  name: 'kill leader',
  hit: 'node-1',
  at: 0,
  healedAt: 1,
  nodes: ['node-1'],
  server: false,
};
const run = (recoveries: Recovery[], more: Partial<SeededRun> = {}): SeededRun => ({
  seed: 1,
  shape: 'map',
  wallMs: 12_000,
  baselineMs: 10_000,
  lostWorkMs: 1_500,
  faults: recoveries.map(({ name }) => ({ ...fault, name })),
  recoveries,
  terms: 1,
  violations: [],
  logs: [],
  ...more,
});
const leader = (newLeaderMs: number): Recovery => ({
  name: 'kill leader',
  newLeaderMs,
  reassignedMs: [newLeaderMs + 200],
  stallMs: 900,
});

describe('the report of many runs', () => {
  it('shows the recovery times of one kind of fault in one row', () => {
    const figures = summarizeRuns([run([leader(1_000)]), run([leader(2_000)])]);
    expect(figures).toMatchObject({ runs: 2, faults: 2, violations: 0, extra: { median: 0.05, worst: 0.05 } });
    expect(formatTable(figures)).toContain(
      '| kill leader | 2 | 1.00 / 2.00 / 2.00 | 1.20 / 2.20 / 2.20 |  | 0.90 / 0.90 / 0.90 |',
    );
  });

  it('reports exceeded bounds for the 95th percentile of single kills', () => {
    const good = Array.from({ length: 39 }, () => run([leader(1_000)]));
    const slowRun = run([leader(20_000)]);
    expect(findMissedBounds(summarizeRuns([...good, slowRun]), 'bully')).toEqual([]);
    const exceeded = summarizeRuns([...good, slowRun, slowRun, slowRun]);
    expect(findMissedBounds(exceeded, 'raft')).toEqual([
      'new leader after SIGKILL (p95): 20.00 s instead of at most 2.50 s',
      "next attempt of a killed node's parts (p95): 20.20 s instead of at most 3.00 s",
    ]);
    const slow = { ...leader(1_000), name: 'two at once', newLeaderMs: 30_000, reassignedMs: [30_000] };
    expect(findMissedBounds(summarizeRuns([run([slow])]), 'bully')).toEqual([]);
    expect(findMissedBounds(summarizeRuns([run([leader(4_000)])]), 'lease')).toHaveLength(1);
    expect(findMissedBounds(summarizeRuns([run([], { wallMs: 12_600 })]), 'bully')).toEqual([
      'extra wall time (median): 11.0 % instead of at most 10.0 %',
    ]);
  });

  it('computes no additional wall time without a baseline', () => {
    const figures = summarizeRuns([run([], { wallMs: 0 })]);
    expect(figures.extra).toBeUndefined();
  });
});

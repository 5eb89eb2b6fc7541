import { type Recovery, quantile } from './recovery-times.js';
import type { SeededRun } from './session.js';

/** Recovery times of one kind of fault in all runs (ms). */
interface FaultRow {
  readonly name: string;
  readonly times: number;
  readonly newLeaderMs?: Spread;
  readonly reassignedMs?: Spread;
  readonly goesOnMs?: Spread;
  readonly stallMs?: Spread;
}

interface Spread {
  readonly samples: number;
  readonly median: number;
  readonly p95: number;
  readonly worst: number;
}

/** Results of a set of runs. */
export interface Summary {
  readonly runs: number;
  readonly faults: number;
  readonly violations: number;
  readonly rows: readonly FaultRow[];
  /** Time from the kill of a leader until a new leader was known (ms). */
  readonly newLeaderMs?: Spread;
  /** Time from the kill of a node until the next attempts of its parts started (ms). */
  readonly reassignedMs?: Spread;
  /**
   * Additional wall time of the runs with faults, as a share of the wall time without faults. The time for repeating lost work is
   * subtracted, because no system can avoid it.
   */
  readonly extra?: { readonly median: number; readonly worst: number };
  /** Total wall time and total lost work of the runs with faults, and total wall time of the runs without faults (ms). */
  readonly wall?: { readonly faultsMs: number; readonly baselineMs: number; readonly lostMs: number };
}

const spread = (values: readonly number[]): Spread | undefined =>
  values.length === 0
    ? undefined
    : {
        samples: values.length,
        median: quantile(values, 0.5),
        p95: quantile(values, 0.95),
        worst: Math.max(...values),
      };

/** Computes the results of all runs. */
export function summarizeRuns(runs: readonly SeededRun[]): Summary {
  const recoveries = runs.flatMap((run) => run.recoveries);
  const names = [...new Set(recoveries.map(({ name }) => name))].sort();
  const killed = recoveries.filter(({ name }) => /^kill (?:leader|contact node|other node)$/.test(name));
  const compared = runs.filter(({ wallMs, baselineMs }) => wallMs > 0 && baselineMs !== undefined);
  const newLeaderMs = summarizeNewLeaders(killed.filter(({ name }) => name === 'kill leader'));
  const reassignedMs = spread(killed.flatMap((recovery) => recovery.reassignedMs));
  return {
    runs: runs.length,
    faults: runs.reduce((total, { faults }) => total + faults.length, 0),
    violations: runs.reduce((total, { violations }) => total + violations.length, 0),
    rows: names.map((name) => createRow(name, recoveries)),
    newLeaderMs,
    reassignedMs,
    ...(compared.length > 0 && { extra: summarizeExtra(compared), wall: summarizeWall(compared) }),
  };
}

function createRow(name: string, all: readonly Recovery[]): FaultRow {
  const mine = all.filter((recovery) => recovery.name === name);
  const newLeaderMs = summarizeNewLeaders(mine);
  const reassignedMs = spread(mine.flatMap((recovery) => recovery.reassignedMs));
  const goesOnMs = spread(mine.flatMap((recovery) => recovery.goesOnMs ?? []));
  const stallMs = spread(mine.map((recovery) => recovery.stallMs));
  return {
    name,
    times: mine.length,
    newLeaderMs,
    reassignedMs,
    goesOnMs,
    stallMs,
  };
}

const summarizeNewLeaders = (recoveries: readonly Recovery[]): Spread | undefined =>
  spread(recoveries.flatMap(({ newLeaderMs }) => newLeaderMs ?? []));

const computeExtra = ({ wallMs, baselineMs = 0, lostWorkMs }: SeededRun): number =>
  (wallMs - baselineMs - lostWorkMs) / baselineMs;

function summarizeExtra(runs: readonly SeededRun[]): { median: number; worst: number } {
  const shares = runs.map(computeExtra);
  return { median: quantile(shares, 0.5), worst: Math.max(...shares) };
}

function summarizeWall(runs: readonly SeededRun[]): { faultsMs: number; baselineMs: number; lostMs: number } {
  const sum = (of: (run: SeededRun) => number): number => runs.reduce((all, run) => all + of(run), 0);
  return {
    faultsMs: sum(({ wallMs }) => wallMs),
    baselineMs: sum(({ baselineMs = 0 }) => baselineMs),
    lostMs: sum(({ lostWorkMs }) => lostWorkMs),
  };
}

/**
 * Upper bounds for the results of the runs. `newLeaderMs` and `reassignedMs` limit the 95th percentile (ms). `extra` limits the median of
 * the additional wall time, as a share of the wall time without faults.
 */
export const bounds = { newLeaderMs: { bully: 2_500, raft: 2_500, lease: 4_500 }, reassignedMs: 3_000, extra: 0.1 };

/** Returns a message for each exceeded bound. */
export function findMissedBounds(results: Summary, strategy: keyof typeof bounds.newLeaderMs): string[] {
  const checkBound = (what: string, value: number | undefined, bound: number): string[] =>
    value !== undefined && value > bound
      ? [`${what}: ${formatSeconds(value)} instead of at most ${formatSeconds(bound)}`]
      : [];
  const late = results.extra !== undefined && results.extra.median > bounds.extra;
  return [
    ...checkBound('new leader after SIGKILL (p95)', results.newLeaderMs?.p95, bounds.newLeaderMs[strategy]),
    ...checkBound("next attempt of a killed node's parts (p95)", results.reassignedMs?.p95, bounds.reassignedMs),
    ...(late
      ? [
          `extra wall time (median): ${formatPercent(results.extra.median)} instead of at most ${formatPercent(bounds.extra)}`,
        ]
      : []),
  ];
}

/** Formats the recovery times as a Markdown table. */
export function formatTable({ rows }: Summary): string {
  const head = [
    'fault',
    'times',
    'new leader',
    'parts reassigned',
    'recovery of a server',
    'longest time without a commit',
  ];
  const lines = rows.map(({ name, times, newLeaderMs, reassignedMs, goesOnMs, stallMs }) =>
    [name, times, ...[newLeaderMs, reassignedMs, goesOnMs, stallMs].map(formatSpread)].join(' | '),
  );
  return [head.join(' | '), head.map(() => '---').join(' | '), ...lines].map((line) => `| ${line} |`).join('\n');
}

const formatSpread = (found: Spread | undefined): string =>
  found === undefined ? '' : [found.median, found.p95, found.worst].map((ms) => (ms / 1000).toFixed(2)).join(' / ');
const formatSeconds = (ms: number): string => `${(ms / 1000).toFixed(2)} s`;
export const formatPercent = (share: number): string => `${(share * 100).toFixed(1)} %`;

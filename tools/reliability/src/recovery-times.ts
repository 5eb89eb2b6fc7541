import type { PartView } from '@das/contracts';

/**
 * A fault that was performed. Times are in ms since 1970. They can be compared with times from the database, because everything runs on the
 * same machine.
 */
export interface PerformedFault {
  readonly name: string;
  /** Description of the affected processes. */
  readonly hit: string;
  readonly at: number;
  /** Time at which the affected process was ready again. */
  readonly healedAt: number;
  /** Nodes whose executor was unavailable during the fault. */
  readonly nodes: readonly string[];
  /** The fault affected a server, and so all nodes. */
  readonly server: boolean;
  /** Time until another node was the leader (ms). Omitted if the fault did not affect the leader. */
  readonly newLeaderMs?: number;
}

/** Recovery times after one fault (ms). */
export interface Recovery {
  readonly name: string;
  readonly newLeaderMs?: number;
  /** For each part that ran only on the affected nodes: the time from the fault until the next attempt of the part started. */
  readonly reassignedMs: readonly number[];
  /** For a fault of Postgres or NATS: the time from the recovery of the server until the cluster assigned and committed parts again. */
  readonly goesOnMs?: number;
  /**
   * Longest time without a commit after the start of the fault. The measurement ends {@link settleMs} after the end of the fault, or
   * earlier if the next fault starts or the job ends.
   */
  readonly stallMs: number;
}

/** The effects of a fault are measured until this time after the end of the fault (ms). */
const settleMs = 5_000;

type Attempt = PartView['attempts'][number];
const isOpen = (attempt: Attempt, at: number): boolean =>
  attempt.startedAt <= at && (attempt.endedAt === undefined || attempt.endedAt > at);

/** Computes the recovery times after each fault from the attempts of an ended job. */
export function measureRecoveries(
  faults: readonly PerformedFault[],
  parts: readonly PartView[],
  endedAt: number,
): Recovery[] {
  return faults.map((fault, index) =>
    measureRecovery(fault, parts, Math.min(endedAt, faults[index + 1]?.at ?? endedAt)),
  );
}

function measureRecovery(fault: PerformedFault, parts: readonly PartView[], until: number): Recovery {
  const { name, newLeaderMs } = fault;
  const goesOnMs = fault.server ? measureResumption(fault.healedAt, parts) : undefined;
  return {
    name,
    reassignedMs: measureReassignment(fault, parts),
    stallMs: measureLongestStall(fault.at, Math.min(fault.healedAt + settleMs, until), parts),
    newLeaderMs,
    goesOnMs,
  };
}

function measureReassignment({ nodes, at }: PerformedFault, parts: readonly PartView[]): number[] {
  return parts.flatMap(({ attempts }) => {
    const openAttempts = attempts.filter((attempt) => isOpen(attempt, at));
    const isLost = openAttempts.every(({ node, state }) => nodes.includes(node) && state !== 'committed');
    if (openAttempts.length === 0 || !isLost) return [];
    const next = attempts.filter(({ startedAt }) => startedAt > at).map(({ startedAt }) => startedAt - at);
    return next.length === 0 ? [] : [Math.min(...next)];
  });
}

/**
 * Returns the time from the recovery of Postgres or NATS until the cluster assigned and committed parts again (ms). Returns undefined if
 * the job had no work left to assign.
 */
function measureResumption(backAt: number, parts: readonly PartView[]): number | undefined {
  const attempts = parts.flatMap((part) => part.attempts);
  const measureDelay = (times: readonly number[]): number =>
    Math.min(...times.filter((time) => time >= backAt)) - backAt;
  const firstAssignedMs = measureDelay(attempts.map(({ startedAt }) => startedAt));
  const firstCommittedMs = measureDelay(
    attempts.filter(({ state }) => state === 'committed').map(({ endedAt = 0 }) => endedAt),
  );
  const both = Math.max(firstAssignedMs, firstCommittedMs);
  return Number.isFinite(both) ? both : undefined;
}

function measureLongestStall(from: number, to: number, parts: readonly PartView[]): number {
  const commits = parts
    .flatMap(({ attempts }) => attempts.flatMap(({ state, endedAt = 0 }) => (state === 'committed' ? [endedAt] : [])))
    .filter((time) => time > from && time < to)
    .sort((one, other) => one - other);
  const marks = [from, ...commits, Math.max(from, to)];
  return Math.max(...marks.slice(1).map((mark, index) => mark - marks[index]!));
}

/**
 * Returns how much longer the job took because of lost work (ms). There are two causes: slots were unavailable, or an attempt on an
 * affected node ended without a commit.
 */
export function computeLostWorkMs(
  faults: readonly PerformedFault[],
  parts: readonly PartView[],
  { nodes, slots, endedAt }: { readonly nodes: readonly string[]; readonly slots: number; readonly endedAt: number },
): number {
  const unavailable = nodes.map((node) => {
    const ownFaults = faults.filter((fault) => fault.server || fault.nodes.includes(node));
    return slots * computeUnionMs(ownFaults.map(({ at, healedAt }) => [at, Math.min(healedAt, endedAt)]));
  });
  const lostAttempts = faults.flatMap((fault) =>
    fault.nodes.map((node) => computeLostAttemptMs(fault.at, node, slots, parts)),
  );
  return sum([...unavailable, ...lostAttempts]) / (slots * nodes.length);
}

/**
 * Returns the total running time of the attempts that a node lost (ms). Counts at most one attempt for each slot, because the other
 * attempts were still queued.
 */
function computeLostAttemptMs(at: number, node: string, slots: number, parts: readonly PartView[]): number {
  const lost = parts
    .flatMap(({ attempts }) => attempts)
    .filter((attempt) => attempt.node === node && attempt.state !== 'committed' && isOpen(attempt, at))
    .map(({ startedAt }) => at - startedAt)
    .sort((one, other) => other - one);
  return sum(lost.slice(0, slots));
}

function computeUnionMs(spans: ReadonlyArray<readonly [number, number]>): number {
  let total = 0;
  let reached = -Infinity;
  for (const [from, to] of [...spans].sort(([one], [other]) => one - other)) {
    total += Math.max(0, to - Math.max(from, reached));
    reached = Math.max(reached, to);
  }
  return total;
}

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

/** Returns a quantile of the values. @throws RangeError if `values` is empty. */
export function quantile(values: readonly number[], q: number): number {
  const sorted = [...values].sort((one, other) => one - other);
  const found = sorted[Math.min(sorted.length - 1, Math.ceil(q * sorted.length) - 1)] ?? sorted[0];
  if (found === undefined) throw new RangeError('no values');
  return found;
}

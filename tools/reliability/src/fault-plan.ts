import { type Rng, createRng } from '@das/kernel';
import { type FaultKind, type Processes, listFaultKinds } from './faults.js';

/** Durations in a run (ms). Two numbers are the minimum and the maximum of a random duration. */
export interface Pace {
  /** Time between the end of a fault and the start of the next one. */
  readonly gapMs: readonly [number, number];
  /** Time between the kill of a process and its restart. */
  readonly downMs: readonly [number, number];
  readonly pauseMs: number;
}

/**
 * Durations for normal runs. `pauseMs` is longer than every timeout after which a node is considered lost. So the cluster considers a
 * suspended node lost.
 */
export const usualPace: Pace = { gapMs: [1_000, 3_000], downMs: [1_000, 4_000], pauseMs: 5_000 };
/** Durations for jobs of a few seconds. */
export const shortPace: Pace = { gapMs: [200, 600], downMs: [200, 1_000], pauseMs: 2_500 };

/** A planned fault. The affected process is chosen when the fault starts. */
export interface PlannedFault {
  /** One fault, or two faults that affect different processes at the same time. */
  readonly hits: readonly PlannedHit[];
  /** Delay after the end of the previous fault (ms). */
  readonly afterMs: number;
  /** A random number in [0, 1). If the fault can affect one of several processes, this number selects the process. */
  readonly pick: number;
}

export interface PlannedHit {
  readonly kind: FaultKind;
  /** Time until the affected process runs again (ms). */
  readonly downMs: number;
}

export interface PlanOptions {
  readonly seed: number;
  readonly processes: Processes;
  readonly count: number;
  readonly pace: Pace;
}

/** In one of six faults, a second process fails at the same time. */
const doubleFaultEvery = 6;
/** Faults that happen in every run, so that their recovery times have enough samples. */
const requiredKinds = ['kill leader', 'kill other node'];
const serverKinds = ['kill Postgres', 'kill NATS'];

/** Returns the faults of a run. The same seed gives the same faults in the same order, which makes a run repeatable. */
export function planFaults({ seed, processes, count, pace }: PlanOptions): PlannedFault[] {
  const rng = createRng(seed);
  const kinds = listFaultKinds(processes);
  const hit = (kind: FaultKind): PlannedHit => ({
    kind,
    downMs: kind.action === 'pause' ? pace.pauseMs : drawDuration(pace.downMs, rng),
  });
  return orderKinds(kinds, count, rng).map((kind) => {
    const secondKinds = Math.floor(rng() * doubleFaultEvery) === 0 ? chooseSecondKind(kind, kinds, rng) : [];
    return { hits: [kind, ...secondKinds].map(hit), afterMs: drawDuration(pace.gapMs, rng), pick: rng() };
  });
}

/**
 * Returns the kinds of faults in the order in which they happen in a run. The kinds that every run needs are among the first. No kind is
 * repeated before all other kinds were used.
 */
function orderKinds(kinds: readonly FaultKind[], count: number, rng: Rng): FaultKind[] {
  const server = serverKinds[Math.floor(rng() * serverKinds.length)]!;
  const first = kinds.filter(({ name }) => requiredKinds.includes(name) || name === server);
  const others = kinds.filter((kind) => !first.includes(kind));
  const rest = shuffle(others, rng);
  while (rest.length < count) rest.push(...shuffle(kinds, rng));
  const openingLength = Math.max(first.length, Math.min(count, first.length + 2));
  const openingKinds = shuffle([...first, ...rest.slice(0, openingLength - first.length)], rng);
  return [...openingKinds, ...rest.slice(openingLength - first.length)].slice(0, count);
}

/** Returns the kind of the second fault. It affects another kind of target than the first fault, so that both faults have an effect. */
function chooseSecondKind(kind: FaultKind, kinds: readonly FaultKind[], rng: Rng): FaultKind[] {
  const fits = kinds.filter(({ target }) => target.on !== kind.target.on && target.on !== 'service');
  return fits.slice(Math.floor(rng() * fits.length)).slice(0, 1);
}

/** Returns a readable description of a fault. */
export function describeFault({ hits, afterMs }: PlannedFault): string {
  const formatSeconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;
  return `${formatSeconds(afterMs)} later: ${hits.map(({ kind, downMs }) => `${kind.name} for ${formatSeconds(downMs)}`).join(' and ')}`;
}

function drawDuration([least, most]: readonly [number, number], rng: Rng): number {
  return Math.round(least + rng() * (most - least));
}

export function shuffle<T>(values: readonly T[], rng: Rng): T[] {
  const result = [...values];
  for (let last = result.length - 1; last > 0; last -= 1) {
    const other = Math.floor(rng() * (last + 1));
    [result[last], result[other]] = [result[other]!, result[last]!];
  }
  return result;
}

import type { Fleet, Observation } from './fleet.js';
import type { FleetMember, Slowness } from './fleet-member.js';

/** The spread of one update from its origin to all other members. */
export interface Spread {
  /** Time until each of the other members had received the update, in ascending order (ms). */
  readonly delaysMs: readonly number[];
  /** Number of other members that had not received the update at the end of the experiment. */
  readonly missing: number;
}

/** Detection of one killed member. All times count from the kill (ms). */
export interface Detection {
  /** Time until the first member suspects the killed member. */
  readonly firstSuspicionMs: number;
  /** Time until the first member declares the killed member dead. */
  readonly firstMs: number;
  /** Time until all members know that the killed member is dead. NaN if a member did not notice it in time. */
  readonly allMs: number;
}

/** Traffic of one member per second, while no member changes or fails. */
export interface Load {
  readonly datagrams: number;
  readonly datagramBytes: number;
  /** Number of opened streams, for TCP probes and push/pulls. */
  readonly streams: number;
  /** Bytes in both directions. The value varies much, because each push/pull contains the complete table. */
  readonly streamBytes: number;
}

/** Returns how many additional datagrams each member sends because of one update. `quiet`: the traffic without updates. */
export function measureUpdateCost(fleet: Fleet, quiet: Load): number {
  const before = fleet.network.traffic.datagrams;
  fleet.observe = () => undefined;
  fleet.pick().run({ kind: 'update', meta: Uint8Array.of(fleet.rng() * 256, 1), token: 1 });
  fleet.time.advance(settleMs);
  const living = fleet.members.filter((member) => !member.killed).length;
  return (fleet.network.traffic.datagrams - before) / living - (quiet.datagrams * settleMs) / 1_000;
}

/** Wrong assumptions about members that are alive and not slow. */
export interface Mistakes {
  readonly memberHours: number;
  /** Number of times that a healthy member was suspected. A suspicion counts once, however many members receive it. */
  readonly suspicions: number;
  /** Number of times that a healthy member was declared dead. A declaration counts once, however many members receive it. */
  readonly deaths: number;
  /** Number of false deaths (see `deaths`) that at least one healthy member believed. */
  readonly deathsBelieved: number;
}

const spreadMaxMs = 60_000;
/** Time after an update until no member sends it any more (ms). */
const settleMs = 10_000;
const detectionMaxMs = 600_000;
const stepMs = 5;

/** Changes the attributes of a random member, and measures how the update spreads. */
export function spreadUpdate(fleet: Fleet): Spread {
  const origin = fleet.pick();
  const began = fleet.time.now;
  const delaysMs: number[] = [];
  const others = fleet.members.filter((member) => !member.killed).length - 1;
  fleet.observe = ({ at, observer, change, subject }) => {
    if (change === 'update' && subject.name === origin.name && observer !== origin) delaysMs.push(at - began);
  };
  origin.run({ kind: 'update', meta: Uint8Array.of(fleet.rng() * 256, fleet.rng() * 256), token: 1 });
  fleet.time.advanceUntil(() => delaysMs.length === others, spreadMaxMs, stepMs);
  return { delaysMs, missing: others - delaysMs.length };
}

/** Kills a random member, and measures when the others detect it. */
export function detectFailure(fleet: Fleet): Detection {
  const victim = fleet.pick();
  const began = fleet.time.now;
  const survivors = fleet.members.filter((member) => !member.killed).length - 1;
  const suspected: number[] = [];
  const dead: number[] = [];
  fleet.observe = ({ at, change, subject }) => {
    if (subject.name !== victim.name) return;
    if (change === 'suspect') suspected.push(at - began);
    if (change === 'leave') dead.push(at - began);
  };
  victim.kill();
  fleet.time.advanceUntil(() => dead.length === survivors, detectionMaxMs, stepMs);
  const allMs = dead.length === survivors ? Math.max(...dead) : Number.NaN;
  return { firstSuspicionMs: suspected[0] ?? Number.NaN, firstMs: dead[0] ?? Number.NaN, allMs };
}

/** Lets time pass without events, and measures the traffic of each member. */
export function measureLoad(fleet: Fleet, ms: number): Load {
  const before = fleet.network.traffic;
  fleet.observe = () => undefined;
  fleet.time.advance(ms);
  const after = fleet.network.traffic;
  const living = fleet.members.filter((member) => !member.killed).length;
  const calculateRate = (key: keyof typeof after): number => ((after[key] - before[key]) * 1_000) / (ms * living);
  return {
    datagrams: calculateRate('datagrams'),
    datagramBytes: calculateRate('datagramBytes'),
    streams: calculateRate('streams'),
    streamBytes: calculateRate('streamBytes'),
  };
}

/** Lets time pass without killing a member, and counts wrong assumptions about healthy members. */
export function countMistakes(fleet: Fleet, ms: number): Mistakes {
  const healthy = new Set(fleet.members.filter(({ slow }) => !slow).map(({ name }) => name));
  const [suspicions, deaths, accepted] = [new Set<string>(), new Set<string>(), new Set<string>()];
  fleet.observe = ({ change, subject, observer }: Observation) => {
    if (!healthy.has(subject.name)) return;
    const key = `${subject.name} ${subject.incarnation}`;
    if (change === 'suspect') suspicions.add(key);
    if (change !== 'leave') return;
    deaths.add(key);
    if (!observer.slow) accepted.add(key);
  };
  fleet.time.advance(ms);
  return {
    memberHours: (healthy.size * ms) / 3_600_000,
    suspicions: suspicions.size,
    deaths: deaths.size,
    deathsBelieved: accepted.size,
  };
}

/** Defines how members are slowed down. */
export interface SlowPlan {
  readonly how: Slowness;
  /** Each member is slow for `pauseMs`, then normal for `awakeMs`, and so on. */
  readonly pauseMs: number;
  readonly awakeMs: number;
}

/** Slows members down from now on. Their pauses start at random times. */
export function slowDown(fleet: Fleet, members: readonly FleetMember[], { how, pauseMs, awakeMs }: SlowPlan): void {
  const { time } = fleet;
  for (const member of members) {
    member.slow = true;
    const pause = (): void => {
      member.pause(how);
      time.callAt(time.now + pauseMs, resume);
    };
    const resume = (): void => {
      member.resume();
      time.callAt(time.now + awakeMs, pause);
    };
    time.callAt(time.now + fleet.rng() * (pauseMs + awakeMs), pause);
  }
}

import { type TransitionTable, assertNever, move } from '@das/kernel';
import type { AttemptKey } from './attempt.js';

/** The states of an output in the spool. An output enters the spool if the store does not reply to its commit in time. */
const spoolTransitions = {
  /** In memory until there is room on disk. Until then, the attempt itself sends the commit. */
  waiting: ['writing', 'removed'],
  /** In memory, and being written to disk. */
  writing: ['stored', 'waiting', 'removing'],
  /** Being written to disk, but already committed or no longer needed. The file is removed after the write. */
  removing: ['removed'],
  /** On disk only. */
  stored: ['sending', 'removed'],
  /** On disk, and its commit is being sent. */
  sending: ['stored', 'removed'],
  removed: [],
} as const satisfies TransitionTable<'waiting' | 'writing' | 'removing' | 'stored' | 'sending' | 'removed'>;
type EntryState = keyof typeof spoolTransitions;

/** The service that must reply next: `objects` if the files of an output are not stored yet, otherwise `store`. */
export type SpoolTarget = 'objects' | 'store';
const targets = ['store', 'objects'] as const satisfies readonly SpoolTarget[];

interface SpoolEntry {
  readonly state: EntryState;
  readonly bytes: number;
  readonly target: SpoolTarget;
}

interface Pause {
  readonly pauseMs: number;
  readonly until: number;
}

export interface SpoolBounds {
  readonly bytesMax: number;
  readonly filesMax: number;
}

/** The state of the spool. It is immutable. Times are from one monotonic clock (ms). */
export interface SpoolState {
  readonly bounds: SpoolBounds;
  /** The outputs in the order in which they are sent. */
  readonly entries: ReadonlyMap<AttemptKey, SpoolEntry>;
  /** Set if the last write to the disk failed. No other write starts before `until`. */
  readonly disk: (Pause & { readonly reason: string }) | undefined;
  /**
   * Contains each target that did not reply to the last request. The spool then sends one output at a time to this target, to test whether
   * the target is available. Outputs for the other target do not wait.
   */
  readonly away: Readonly<Partial<Record<SpoolTarget, Pause | undefined>>>;
}

export type SpoolEvent =
  /** The store has not replied to the commit of this output in time. */
  | { readonly kind: 'offered'; readonly key: AttemptKey; readonly bytes: number; readonly target: SpoolTarget }
  /** A previous run of this service left this file. */
  | { readonly kind: 'found'; readonly key: AttemptKey; readonly bytes: number; readonly target: SpoolTarget }
  | { readonly kind: 'written'; readonly key: AttemptKey }
  | { readonly kind: 'notWritten'; readonly key: AttemptKey; readonly reason: string }
  /** The store has replied to the commit, or the output is no longer needed. */
  | { readonly kind: 'committed'; readonly key: AttemptKey }
  /** `target` did not reply. */
  | { readonly kind: 'noReply'; readonly key: AttemptKey; readonly target: SpoolTarget }
  | { readonly kind: 'tick' };

export type SpoolEffect =
  | { readonly kind: 'write'; readonly key: AttemptKey }
  /** The output is on disk. Release its memory, and stop sending its commit from memory. From now on, the spool sends the commit. */
  | { readonly kind: 'releaseMemory'; readonly key: AttemptKey }
  | { readonly kind: 'send'; readonly key: AttemptKey }
  | { readonly kind: 'remove'; readonly key: AttemptKey };

export interface SpoolStep {
  readonly state: SpoolState;
  readonly effects: readonly SpoolEffect[];
  /** The time at which a `tick` is needed, or undefined if no output waits for a retry. */
  readonly wakeAt: number | undefined;
}

/** Maximum number of outputs that are sent to a target at the same time. Each of them is in memory while it is sent. */
export const concurrentSendsMax = 4;
/** Pauses after a request without a reply (ms). They double from `first` to `longest`. */
export const retryPauseMs = { first: 50, longest: 2_000 } as const;
/** Pauses after a failed write to the disk (ms). They double from `first` to `longest`. */
export const diskPauseMs = { first: 1_000, longest: 15_000 } as const;

export const createSpool = (bounds: SpoolBounds): SpoolState => ({
  bounds,
  entries: new Map(),
  disk: undefined,
  away: {},
});

/** Applies one event. Returns the new state and the effects in order. Events of unknown outputs are ignored. */
export function stepSpool(state: SpoolState, event: SpoolEvent, now: number): SpoolStep {
  const { state: applied, effects } = applyEvent(state, event, now);
  const writing = startWrites(applied, now);
  const sending = startSending(writing.state, now);
  const next = sending.state;
  return { state: next, effects: [...effects, ...writing.effects, ...sending.effects], wakeAt: getWakeTime(next, now) };
}

type PartialStep = Omit<SpoolStep, 'wakeAt'>;
const toStep = (state: SpoolState): PartialStep => ({ state, effects: [] });

function applyEvent(state: SpoolState, event: SpoolEvent, now: number): PartialStep {
  switch (event.kind) {
    case 'offered':
      return toStep(state.entries.has(event.key) ? state : addEntry(state, event, 'waiting'));
    case 'found':
      return toStep(addEntry(state, event, 'stored'));
    case 'written':
      return onWritten(state, event.key);
    case 'notWritten':
      return onNotWritten(state, event.key, event.reason, now);
    case 'committed':
      return onCommitted(state, event.key);
    case 'noReply':
      return toStep(onNoReply(state, event, now));
    case 'tick':
      return toStep(state);
    default:
      return assertNever(event);
  }
}

function onWritten(before: SpoolState, key: AttemptKey): PartialStep {
  const at = before.entries.get(key)?.state;
  const state = { ...before, disk: undefined };
  if (at === undefined) return toStep(state);
  if (at === 'removing') return { state: moveEntry(state, key, 'removed'), effects: [{ kind: 'remove', key }] };
  return { state: moveEntry(state, key, 'stored'), effects: [{ kind: 'releaseMemory', key }] };
}

function onNotWritten(state: SpoolState, key: AttemptKey, reason: string, now: number): PartialStep {
  const disk = { reason, ...calculatePause(state.disk, diskPauseMs, now) };
  const left = state.entries.get(key)?.state === 'removing';
  return toStep({ ...moveEntry(state, key, left ? 'removed' : 'waiting'), disk });
}

function onCommitted(before: SpoolState, key: AttemptKey): PartialStep {
  const entry = before.entries.get(key);
  if (entry === undefined || entry.state === 'removing') return toStep(before);
  // This event also arrives if the output is no longer needed, so the target may not have replied. Clear `away` anyway. If the target is
  // still unavailable, the next request to it fails and sets `away` again.
  const away = { ...before.away, store: undefined, [entry.target]: undefined };
  const state = { ...moveEntry(before, key, entry.state === 'writing' ? 'removing' : 'removed'), away };
  if (entry.state === 'writing') return toStep(state);
  return { state, effects: entry.state === 'waiting' ? [] : [{ kind: 'remove', key }] };
}

/**
 * Handles a request without a reply. The output moves to the end of the queue. So an output that the target cannot process does not block
 * the other outputs.
 */
function onNoReply(
  state: SpoolState,
  { key, target }: { readonly key: AttemptKey; readonly target: SpoolTarget },
  now: number,
): SpoolState {
  const entry = state.entries.get(key);
  if (entry?.state !== 'sending') return state;
  const entries = new Map(moveEntry(state, key, 'stored').entries);
  entries.delete(key);
  entries.set(key, { ...entry, state: 'stored', target });
  // The output was sent to `entry.target`. If it now waits for another target, `entry.target` has replied and is available.
  const away = {
    ...state.away,
    [entry.target]: undefined,
    [target]: calculatePause(state.away[target], retryPauseMs, now),
  };
  return { ...state, entries, away };
}

/**
 * Starts to write the next output to disk, if there is room for it. Only one write runs at a time, to avoid load on a disk that is nearly
 * full.
 */
function startWrites(state: SpoolState, now: number): PartialStep {
  if ((state.disk !== undefined && now < state.disk.until) || countEntries(state, 'writing', 'removing') > 0)
    return toStep(state);
  const next = [...state.entries].find(([, { state: at, bytes }]) => at === 'waiting' && hasRoom(state, bytes));
  if (next === undefined) return toStep(state);
  return { state: moveEntry(state, next[0], 'writing'), effects: [{ kind: 'write', key: next[0] }] };
}

function startSending(before: SpoolState, now: number): PartialStep {
  const keys = targets.flatMap((target) => chooseSent(before, target, now));
  const state = keys.reduce((next, key) => moveEntry(next, key, 'sending'), before);
  return { state, effects: keys.map((key) => ({ kind: 'send', key })) };
}

/** Returns the outputs that can be sent to a target now. */
function chooseSent({ entries, away }: SpoolState, target: SpoolTarget, now: number): AttemptKey[] {
  const pause = away[target];
  if (pause !== undefined && now < pause.until) return [];
  const own = [...entries].filter(([, entry]) => entry.target === target);
  const sending = own.filter(([, { state }]) => state === 'sending').length;
  const stored = own.filter(([, { state }]) => state === 'stored').map(([key]) => key);
  return stored.slice(0, Math.max(0, (pause === undefined ? concurrentSendsMax : 1) - sending));
}

/**
 * Returns the time at which the next pause ends. Nothing can start earlier, because all steps that are possible now have already started.
 */
function getWakeTime(state: SpoolState, now: number): number | undefined {
  const disk = countEntries(state, 'waiting') > 0 ? state.disk?.until : undefined;
  const stored = [...state.entries.values()].filter((entry) => entry.state === 'stored');
  const away = stored.map(({ target }) => state.away[target]?.until);
  const ahead = [disk, ...away].filter((at) => at !== undefined && at > now) as number[];
  return ahead.length === 0 ? undefined : Math.min(...ahead);
}

/**
 * Returns whether an output of this size fits into the spool now. An output that is larger than the whole spool never fits, and stays in
 * memory.
 */
const hasRoom = (state: SpoolState, bytes: number): boolean =>
  countSpooledBytes(state) + bytes <= state.bounds.bytesMax && countSpooledFiles(state) < state.bounds.filesMax;

const listOnDisk = ({ entries }: SpoolState): SpoolEntry[] =>
  [...entries.values()].filter(({ state }) => state !== 'waiting');

/** Returns the number of bytes that are on disk or being written. */
export const countSpooledBytes = (state: SpoolState): number =>
  listOnDisk(state).reduce((sum, { bytes }) => sum + bytes, 0);

export const countSpooledFiles = (state: SpoolState): number => listOnDisk(state).length;

/** Returns the reason why outputs stay in memory. Returns undefined if no output has to stay in memory. */
export function findSpoolTrouble(state: SpoolState): 'full' | { readonly reason: string } | undefined {
  if (countEntries(state, 'waiting') === 0) return undefined;
  if (state.disk !== undefined) return { reason: state.disk.reason };
  return countEntries(state, 'writing', 'removing') > 0 ? undefined : 'full';
}

/** Returns whether the output is on disk. */
export const isSpooled = (state: SpoolState, key: AttemptKey): boolean => {
  const at = state.entries.get(key)?.state;
  return at === 'stored' || at === 'sending';
};

/** Returns whether the output is being written, or waits for the write of another output. */
export function isWritePending(state: SpoolState, key: AttemptKey): boolean {
  const at = state.entries.get(key)?.state;
  return at === 'writing' || (at === 'waiting' && countEntries(state, 'writing', 'removing') > 0);
}

function countEntries(state: SpoolState, ...wanted: EntryState[]): number {
  let count = 0;
  for (const entry of state.entries.values()) if (wanted.includes(entry.state)) count += 1;
  return count;
}

function addEntry(
  state: SpoolState,
  { key, bytes, target }: { key: AttemptKey; bytes: number; target: SpoolTarget },
  at: EntryState,
): SpoolState {
  return { ...state, entries: new Map(state.entries).set(key, { state: at, bytes, target }) };
}

function moveEntry(state: SpoolState, key: AttemptKey, to: EntryState): SpoolState {
  const entry = state.entries.get(key);
  if (entry === undefined) return state;
  const next = move<EntryState, SpoolEntry>(spoolTransitions, entry, to, 'spool');
  const entries = new Map(state.entries);
  if (to === 'removed') entries.delete(key);
  else entries.set(key, next);
  return { ...state, entries };
}

function calculatePause(
  before: { readonly pauseMs: number } | undefined,
  { first, longest }: { readonly first: number; readonly longest: number },
  now: number,
): Pause {
  const pauseMs = before === undefined ? first : Math.min(before.pauseMs * 2, longest);
  return { pauseMs, until: now + pauseMs };
}

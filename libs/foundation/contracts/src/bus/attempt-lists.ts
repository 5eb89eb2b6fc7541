import type { ExecutorHeartbeat, NodeAttempt } from '../execution.js';
import type { AttemptRef } from '../store/attempt.js';
import { limits } from '../values/limits.js';

/*
 * Most heartbeats of a large node list only the attempts that changed. A list of 64 attempts costs its receiver ten times as much CPU time as
 * the rest of the heartbeat, and the leader receives heartbeats from every node.
 */

/** At least one in this many heartbeats lists all attempts. So a receiver that missed a heartbeat soon has the correct list again. */
const completeEvery = 5;
/** An item is slow if it has run for this time (ms). Its end is a change, so a receiver can assume that it still runs. */
const slowItemMs = 5_000;

/** Returns a text that identifies an attempt. */
export const toAttemptKey = (ref: AttemptRef): string => `${ref.job}/${ref.generation}/${ref.part}/${ref.attempt}`;

const isSlow = ({ itemMs = 0 }: NodeAttempt): boolean => itemMs >= slowItemMs;

/** A wait for files is a change if it has grown by this time (ms). The leader then needs current measurements. */
const waitStepMs = 250;

const readWaitedMs = ({ remoteProgress }: NodeAttempt): number => remoteProgress?.waitedMs ?? 0;

const hasChanged = (before: NodeAttempt | undefined, after: NodeAttempt): boolean =>
  before?.phase !== after.phase ||
  before.importing !== after.importing ||
  before.usesLocks !== after.usesLocks ||
  before.remoteProgress?.mustStay !== after.remoteProgress?.mustStay ||
  readWaitedMs(after) - readWaitedMs(before) >= waitStepMs ||
  isSlow(before) !== isSlow(after) ||
  (isSlow(before) && before.items !== after.items);

/** Selects the attempts for the heartbeats of one executor. */
export class AttemptLister {
  #sequence = 0;
  #completeUntil = 1;
  #before = new Map<string, NodeAttempt>();

  /** @param shortMax A list with at most this many attempts is always complete. So the progress on small nodes is always current. */
  constructor(private readonly shortMax = 16) {}

  /** Makes the next two lists complete. A new leader needs one, and possibly does not listen yet when the first is sent. */
  startAgain(): void {
    this.#completeUntil = this.#sequence + 2;
  }

  /** Returns the fields of the next heartbeat. `all`: the attempts that the node has now. */
  list(all: NodeAttempt[]): Pick<ExecutorHeartbeat, 'sequence' | 'attempts' | 'ended'> {
    const before = this.#before;
    const after = new Map(all.map((attempt) => [toAttemptKey(attempt), attempt]));
    const sequence = (this.#sequence += 1);
    this.#before = after;
    if (all.length <= this.shortMax || sequence <= this.#completeUntil || sequence % completeEvery === 0)
      return { sequence, attempts: all };
    const attempts = [...after].flatMap(([key, attempt]) => (hasChanged(before.get(key), attempt) ? [attempt] : []));
    return { sequence, attempts, ended: [...before.keys()].filter((key) => !after.has(key)) };
  }
}

/**
 * Returns the heartbeat with all attempts of its node, for display. `previous` is the last result for this node, and is `elapsedMs` old.
 * The progress of unchanged attempts can be 5 s old. After a lost heartbeat, the list can be wrong for that long.
 */
export function completeHeartbeat(
  { ended, ...heartbeat }: ExecutorHeartbeat,
  previous: ExecutorHeartbeat | undefined,
  elapsedMs: number,
): ExecutorHeartbeat {
  if (ended === undefined || previous?.epoch !== heartbeat.epoch) return heartbeat;
  const replaced = new Set([...ended, ...heartbeat.attempts.map(toAttemptKey)]);
  const kept = previous.attempts.filter((attempt) => !replaced.has(toAttemptKey(attempt)));
  if (kept.length + heartbeat.attempts.length > limits.nodeAttemptsMax) return heartbeat;
  return { ...heartbeat, attempts: [...kept.map((attempt) => addTime(attempt, elapsedMs)), ...heartbeat.attempts] };
}

function addTime(attempt: NodeAttempt, ms: number): NodeAttempt {
  if (attempt.phase !== 'running') return attempt;
  const { runningMs, itemMs = 0 } = attempt;
  return { ...attempt, runningMs: runningMs + ms, ...(isSlow(attempt) && { itemMs: itemMs + ms }) };
}

import { Condition } from '@das/api-client';
import type { Cancel } from '@das/kernel';
import { yieldTurn } from '@das/platform/basics';
import type { Connection } from '../connection.js';
import type { StartedJob } from '../launcher.js';
import type { Call } from './call.js';
import type { Session, SessionListeners } from './session.js';
import { Sessions } from './sessions.js';
import type { TenantTurns, TurnTaker } from './tenant-turns.js';

/** A call fails if this many sessions have ended without its result. */
const sendsMax = 5;
/** While calls wait in the client, the slots of the cluster are counted again after this time (ms). */
export const recountMs = 5_000;
/** A queue without calls is idle after this time (ms). Each session costs a connection, but a new one can cost the start of a worker. */
const idleMs = 60_000;

/** What a queue needs of its pool. */
interface QueueOwner extends SessionListeners {
  startJob(): Promise<StartedJob>;
  /** Returns how many calls the current session may have. */
  findCallsMax(sessions: Sessions): number;
  countWorkers(): Promise<void>;
  /** Without it, the queue never waits for another one. */
  readonly turns?: TenantTurns | undefined;
  /** Without it, the queue is never idle. */
  readonly onIdle?: (() => void) | undefined;
}

/** Sends the calls of one tenant, or those without a tenant, to their sessions. */
export class CallQueue implements TurnTaker {
  readonly sessions: Sessions;
  readonly changes = new Condition(new AbortController().signal);
  /** The calls that no session has, the oldest first. */
  #unsent = new Set<Call>();
  #unsettledCount = 0;
  #dispatching: Promise<void> | undefined;
  #cancelIdle: Cancel | undefined;

  constructor(
    private readonly connection: Connection,
    private readonly owner: QueueOwner,
  ) {
    const start = (): Promise<StartedJob> => owner.startJob();
    this.sessions = new Sessions(connection, () => owner.turns?.startJob(this, start) ?? start(), {
      onOutcome: () => {
        owner.onOutcome();
        this.changes.notify();
      },
      onLoaded: () => owner.onLoaded(),
      onLoadFailed: (error) => owner.onLoadFailed(error),
      onEnd: (session) => this.#putBack(session),
    });
  }

  needsSession(): boolean {
    return this.#unsent.size > 0;
  }

  endTurn(): void {
    this.sessions.retire();
  }

  add(call: Call): void {
    this.#cancelIdle?.();
    this.#unsettledCount += 1;
    this.#unsent.add(call);
    this.#dispatching ??= this.#dispatch();
  }

  /** Must be called when a call is settled. */
  forget(call: Call): void {
    const { onIdle } = this.owner;
    this.#unsent.delete(call);
    this.#unsettledCount -= 1;
    this.#cancelIdle =
      this.#unsettledCount === 0 && onIdle ? this.connection.clock.callAfter(idleMs, onIdle) : undefined;
    this.sessions.endFinished();
    this.changes.notify();
  }

  rejectUnsent(reason: unknown): void {
    for (const call of this.#unsent) call.reject(reason);
  }

  /** Completes the sessions, and waits for their last output. The next call starts a new one. */
  endSessions(): Promise<void> {
    this.sessions.retire();
    return this.sessions.waitForAll();
  }

  /** Also ends a session that is still starting. All calls must be settled. */
  async close(): Promise<void> {
    this.#cancelIdle?.();
    await this.#dispatching;
    await this.endSessions();
  }

  /** The calls of an ended session go before all others. */
  #putBack({ calls }: Session): void {
    const error = new Error(`${sendsMax} jobs in a row ended before they had run this call; see \`das jobs --all\``);
    for (const call of calls) if (call.sends >= sendsMax) call.reject(error);
    this.#unsent = new Set([...[...calls].filter(({ isSettled }) => !isSettled), ...this.#unsent]);
    if (this.#unsent.size > 0) this.#dispatching ??= this.#dispatch();
    this.changes.notify();
  }

  /** Runs until no call is unsent. If no job can be started, the calls that have waited for it fail, and later calls try again. */
  async #dispatch(): Promise<void> {
    // Calls that are made together leave in one request.
    for (await yieldTurn(); this.#unsent.size > 0; await yieldTurn()) {
      try {
        if (this.#unsent.size >= this.#countRoom()) await this.owner.countWorkers();
        const session = await this.sessions.open();
        session?.send(this.#take(this.#countRoom()));
        if (this.owner.turns?.isCrowded === true) this.endTurn();
        await this.#waitForRoom();
      } catch (thrown) {
        this.rejectUnsent(thrown);
      }
    }
    this.#dispatching = undefined;
  }

  #countRoom(): number {
    return Math.max(0, this.owner.findCallsMax(this.sessions) - (this.sessions.current?.calls.size ?? 0));
  }

  #take(count: number): Call[] {
    const calls: Call[] = [];
    for (const call of this.#unsent) {
      if (calls.length >= count) break;
      this.#unsent.delete(call);
      call.sends += 1;
      calls.push(call);
    }
    return calls;
  }

  /** The wait also ends for the next count of the workers, because a machine may have joined. */
  async #waitForRoom(): Promise<void> {
    let isDue = false;
    const cancel = this.connection.clock.callAfter(recountMs, () => {
      isDue = true;
      this.changes.notify();
    });
    await this.changes.waitUntil(() => isDue || this.#unsent.size === 0 || this.#countRoom() > 0);
    cancel();
  }
}

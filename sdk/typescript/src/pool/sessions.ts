import type { Connection } from '../connection.js';
import type { StartedJob } from '../launcher.js';
import type { Call } from './call.js';
import { Session, type SessionListeners } from './session.js';

/**
 * The cluster keeps all items, results and objects of a job until it ends. So a session makes way for a new one when it has stored much, or
 * is old. The minimum age keeps the cost of starting new workers small.
 */
const retirement = { ageMsMin: 60_000, ageMsMax: 900_000, calls: 20_000, bytes: 256 * 2 ** 20 };

/** The sessions of a pool. The current one gets new calls. The others finish their calls, and then end. */
export class Sessions {
  #current: { readonly session: Session; readonly startedAtMs: number } | undefined;
  /** The sessions that get no more calls, and have not been told to end. */
  readonly #retired = new Set<Session>();
  /** For each session, a promise that resolves when it has ended and its job is cleaned up. */
  readonly #endings = new Map<Session, Promise<void>>();

  constructor(
    private readonly connection: Connection,
    private readonly startJob: () => Promise<StartedJob | undefined>,
    private readonly listeners: SessionListeners & { onEnd(session: Session): void },
  ) {}

  /** The session for new calls, if there is one. */
  get current(): Session | undefined {
    return this.#current?.session;
  }

  /** Returns the current session, after replacing it if necessary. Returns undefined if `startJob` does. @throws as `startJob`. */
  async open(): Promise<Session | undefined> {
    if (this.#current !== undefined && this.#isUsable(this.#current)) return this.#current.session;
    this.retire();
    const job = await this.startJob();
    if (job === undefined) return undefined;
    const session = new Session(this.connection, job, this.listeners);
    this.#current = { session, startedAtMs: this.connection.clock.monotonic() };
    this.#endings.set(session, this.#cleanUp(session, job));
    return session;
  }

  /** Returns the number of calls in the sessions that have been replaced. */
  countOlderCalls(): number {
    return [...this.#endings.keys()].reduce(
      (sum, session) => sum + (session === this.current ? 0 : session.calls.size),
      0,
    );
  }

  /** Has the worker of an aborted call stopped, if a session still has the call. */
  abort(call: Call): void {
    for (const session of this.#endings.keys()) session.abort(call);
  }

  /** Sends no more calls to the current session. */
  retire(): void {
    if (this.#current !== undefined) this.#retired.add(this.#current.session);
    this.#current = undefined;
    this.endFinished();
  }

  /** Closes the retired sessions for which no caller waits. This also stops the calls that their callers have given up. */
  endFinished(): void {
    for (const session of this.#retired) {
      if (hasCaller(session)) continue;
      this.#retired.delete(session);
      session.end();
    }
  }

  /** Resolves when all sessions have ended. */
  async waitForAll(): Promise<void> {
    await Promise.all(this.#endings.values());
  }

  #isUsable({ session, startedAtMs }: { readonly session: Session; readonly startedAtMs: number }): boolean {
    const ageMs = this.connection.clock.monotonic() - startedAtMs;
    const isLarge = session.totals.calls >= retirement.calls || session.totals.bytes >= retirement.bytes;
    return session.isOpen && !session.hasFormerParent && ageMs < (isLarge ? retirement.ageMsMin : retirement.ageMsMax);
  }

  async #cleanUp(session: Session, job: StartedJob): Promise<void> {
    await session.ended;
    if (this.current === session) this.#current = undefined;
    this.#retired.delete(session);
    this.listeners.onEnd(session);
    session.calls.clear();
    await job.finish();
    this.#endings.delete(session);
  }
}

function hasCaller({ calls }: Session): boolean {
  for (const call of calls) if (!call.isSettled) return true;
  return false;
}

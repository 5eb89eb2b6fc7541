import {
  type BodyOf,
  Fault,
  type PolicyTexts,
  claimTerm,
  coordinator,
  currentTerm,
  limits,
  readPolicies,
  renewTerm,
  splitterHeartbeat,
} from '@das/contracts';
import type { Cancel, Clock, NodeId } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import { sleep } from '@das/platform';

export type Coordinator = BodyOf<typeof coordinator>;

/** A results-store that has only terms and policies. Tests can make it slow or unavailable. */
export class FakeTermStore {
  policies: PolicyTexts = {};
  term = 0;
  leader: NodeId | undefined;
  #renewedAt = -Infinity;
  #away = false;
  readonly #blocked: (() => void)[] = [];
  /** Delay of each reply (ms). */
  delayMs = 0;
  renewals = 0;
  constructor(
    private readonly bus: ServiceBus,
    private readonly clock: Clock,
  ) {}

  async start(): Promise<this> {
    await this.bus.handle(readPolicies, () => Promise.resolve({ texts: this.policies }));
    await this.bus.handle(claimTerm, async ({ node, above, ifExpired }) => {
      await this.#waitUntilAvailable();
      const now = this.clock.monotonic();
      const granted = above === this.term && (ifExpired !== true || now - this.#renewedAt >= limits.termLeaseMs);
      if (granted) {
        this.term = above + 1;
        this.leader = node;
        this.#renewedAt = now;
      }
      return { granted, term: this.term, leader: this.leader };
    });
    await this.bus.handle(renewTerm, async ({ node, term }) => {
      this.renewals += 1;
      await this.#waitUntilAvailable();
      const held = term === this.term && node === this.leader;
      if (held) this.#renewedAt = this.clock.monotonic();
      return { held, term: this.term, leader: this.leader };
    });
    await this.bus.handle(currentTerm, async () => {
      await this.#waitUntilAvailable();
      return { term: this.term, leader: this.leader, renewedAgoMs: 0 };
    });
    return this;
  }

  /**
   * Makes the store unavailable or available. An unavailable store does not reply, so its callers wait until their own timeout. When the
   * store becomes available again, it replies to the waiting requests with an error.
   */
  set away(away: boolean) {
    this.#away = away;
    if (!away) for (const release of this.#blocked.splice(0)) release();
  }

  async #waitUntilAvailable(): Promise<void> {
    if (this.#away) {
      await new Promise<void>((resolve) => this.#blocked.push(resolve));
      throw new Fault('STORE_UNAVAILABLE', 'the fake store is unavailable');
    }
    if (this.delayMs > 0) await sleep(this.clock, this.delayMs);
  }
}

/** Publishes the heartbeats of the job-splitters of several nodes. */
export function sendSplitterHeartbeats(bus: ServiceBus, clock: Clock, nodes: readonly NodeId[]): Cancel {
  const heartbeat = (): void =>
    nodes.forEach((node) => bus.publish(splitterHeartbeat, { epoch: `${node}-1` }, { node }));
  heartbeat();
  return clock.callEvery(500, heartbeat);
}

/** Records all `coordinator` announcements on the bus. */
export class CoordinatorLog {
  readonly all: Coordinator[] = [];
  readonly #waiting = new Set<(message: Coordinator) => void>();

  static async on(bus: ServiceBus): Promise<CoordinatorLog> {
    const log = new CoordinatorLog();
    await bus.subscribe(coordinator, (message) => {
      log.all.push(message);
      for (const look of [...log.#waiting]) look(message);
    });
    return log;
  }

  next(fits: (message: Coordinator) => boolean): Promise<Coordinator> {
    return new Promise((resolve) => {
      const look = (message: Coordinator): void => {
        if (!fits(message)) return;
        this.#waiting.delete(look);
        resolve(message);
      };
      this.#waiting.add(look);
    });
  }
}

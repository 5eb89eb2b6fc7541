import type { Rng } from '@das/kernel';
import type { Links } from '../election/links.js';
import type { VirtualTime } from '@das/memberlist/testing';
import type { Machine, Process } from './machine.js';

export interface CallOptions {
  /** Timeout of the whole request (ms). */
  readonly timeoutMs: number;
  /** If there is no reply to a try within this time, the request is sent again (ms). `ServiceBus.request` has the same option. */
  readonly tryMs: number;
}

interface Batch {
  readonly sentAtMs: number;
  /** The delay of each copy that arrives (ms). */
  readonly delaysMs: readonly number[];
  messages: number;
}

/** Pause before a request without a reply is sent again (ms). */
const pauseMs = 20;
/** Share of messages that get an additional delay. Such a message often arrives after the timeout of the caller. */
const lateShare = 0.002;
/** Maximum additional delay (ms). */
const lateMaxMs = 8_000;

/** Address of the store on the bus. */
export const store = 'store';

/** A message bus with faults. It loses, delays and reorders messages, and can be unavailable for all machines or for one. */
export class Bus {
  away = false;
  /** If true, the messages of one moment on one link travel as a batch, so they are lost, delayed and repeated together. */
  sendsBatches = false;
  /** The highest number of messages that were lost in one batch. */
  lostTogetherMax = 0;
  readonly #machines = new Map<string, Machine>();
  /** The latest batch of each link. */
  readonly #batches = new Map<string, Batch>();

  constructor(
    private readonly time: VirtualTime,
    readonly links: Links,
    private readonly rng: Rng,
  ) {}

  join(machine: Machine): void {
    this.#machines.set(machine.name, machine);
  }

  /** Transports a message. The message arrives once, several times or never. */
  carry(from: string, to: string, arrive: () => void): void {
    if (!this.#isReachable(from) || !this.#isReachable(to)) return;
    for (const delayMs of this.sendsBatches ? this.#joinBatch(from, to) : this.#drawDelays(from, to))
      this.time.callAfter(delayMs, () => {
        if (this.#isReachable(to)) arrive();
      });
  }

  /** Sends a message to machines. The processes that run on a machine at the time of arrival receive it. */
  tell(from: string, to: Iterable<Machine>, act: (machine: Machine) => void): void {
    for (const machine of to) this.carry(from, machine.name, () => machine.receive(() => act(machine)));
  }

  /**
   * Sends a request to `to` until there is a reply or the timeout expires. `serve` runs at the receiver, possibly more than once, and calls
   * `answer` to send the reply. The reply can be lost.
   */
  call<R>(
    caller: Process,
    to: string,
    serve: (answer: (reply: R) => void) => void,
    { timeoutMs, tryMs }: CallOptions,
    done: (reply: R | undefined) => void,
  ): void {
    const deadline = caller.readClock() + timeoutMs;
    let isSettled = false;
    const settle = (reply: R | undefined): void => {
      if (isSettled) return;
      isSettled = true;
      done(reply);
    };
    const answer = (reply: R): void => this.carry(to, caller.name, () => caller.deliver(() => settle(reply)));
    const sendRequest = (): void => {
      if (isSettled) return;
      const leftMs = deadline - caller.readClock();
      if (leftMs <= pauseMs) return settle(undefined);
      this.carry(caller.name, to, () => serve(answer));
      caller.runAfter(Math.min(tryMs + pauseMs, leftMs), sendRequest);
    };
    sendRequest();
  }

  /** Returns the delay of each copy of a message (ms). */
  #drawDelays(from: string, to: string): number[] {
    const delaysMs: number[] = [];
    for (let copies = this.links.countCopies(from, to); copies > 0; copies -= 1) {
      const extraDelayMs = this.links.loss > 0 && this.rng() < lateShare ? this.rng() * lateMaxMs : 0;
      delaysMs.push(this.links.chooseDelay() + extraDelayMs);
    }
    return delaysMs;
  }

  #joinBatch(from: string, to: string): readonly number[] {
    const link = `${from}>${to}`;
    let batch = this.#batches.get(link);
    if (batch?.sentAtMs !== this.time.now) {
      batch = { sentAtMs: this.time.now, delaysMs: this.#drawDelays(from, to), messages: 0 };
      this.#batches.set(link, batch);
    }
    batch.messages += 1;
    if (batch.delaysMs.length === 0) this.lostTogetherMax = Math.max(this.lostTogetherMax, batch.messages);
    return batch.delaysMs;
  }

  #isReachable(place: string): boolean {
    return !this.away && (this.#machines.get(place)?.onBus ?? true);
  }
}

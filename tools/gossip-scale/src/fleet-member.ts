import {
  type Address,
  type Effect,
  type Node,
  type NodeEvent,
  type PushPull,
  type Rng,
  type VirtualClock,
  createPushPull,
  getNextWake,
  sortMessages,
  step,
} from '@das/memberlist';
import { Alarm } from '@das/memberlist/internal';
import { getMessage } from './shared-messages.js';

/**
 * The way in which a member is slow. `blocked`: it sends and receives no messages, but its timers run. `stopped`: it does nothing, like a
 * process after SIGSTOP.
 */
export type Slowness = 'blocked' | 'stopped';

/** Executes the effects that the members of a fleet return. */
export interface FleetOwner {
  perform(member: FleetMember, effect: Effect): void;
}

/** One member of a fleet. It runs the real core, but not the rest of the library. */
export class FleetMember {
  readonly #alarm: Alarm;
  /** True if the member was killed and no longer runs. */
  killed = false;
  /** True if an experiment slows this member down. */
  slow = false;
  /** Messages that wait while the member is blocked. Undefined if it is not blocked. */
  #waiting: (() => void)[] | undefined;

  constructor(
    readonly node: Node,
    readonly address: Address,
    private readonly clock: VirtualClock,
    private readonly rng: Rng,
    private readonly owner: FleetOwner,
    pauseRule: boolean,
  ) {
    const lateAfterMs = pauseRule ? node.config.probeTimeoutMs / 2 : Infinity;
    this.#alarm = new Alarm(clock, lateAfterMs, {
      wake: () => this.run({ kind: 'wake' }),
      onPause: (lateMs) => this.run({ kind: 'paused', lateMs }),
    });
    step(node, { kind: 'start', address, meta: new Uint8Array(0) }, clock.now(), rng);
    // All members know each other from the start, so no announcements are necessary.
    node.queue.reset();
    this.#alarm.arm(getNextWake(node));
  }

  get name(): string {
    return this.node.config.name;
  }

  run(event: NodeEvent): void {
    if (this.killed) return;
    for (const effect of step(this.node, event, this.clock.now(), this.rng)) {
      this.#runUnlessBlocked(() => this.owner.perform(this, effect));
    }
    this.#alarm.arm(getNextWake(this.node));
  }

  receive(messages: readonly Uint8Array[], from: Address): void {
    this.#deliver(() => {
      for (const message of sortMessages(messages.map(getMessage))) this.run({ kind: 'message', from, message });
    });
  }

  /** Delivers an event to the member. While the member is paused, the event waits. */
  #deliver(what: () => void): void {
    if (!this.killed) this.clock.deliver(() => this.#runUnlessBlocked(what));
  }

  #runUnlessBlocked(what: () => void): void {
    if (this.#waiting === undefined) what();
    else this.#waiting.push(what);
  }

  /** Receives a ping over a stream. */
  streamPing(reply: () => void): void {
    this.#deliver(reply);
  }

  /**
   * Receives the complete state of another member. If `reply` is set, this member first sends its own state, and then merges the received
   * one.
   */
  pushPull(remote: PushPull, reply: ((own: PushPull) => void) | undefined): void {
    this.#deliver(() => {
      reply?.(createPushPull(this.node, remote.join));
      this.run({ kind: 'pushPull', remote });
    });
  }

  /** Stops the member like SIGKILL. */
  kill(): void {
    this.killed = true;
    this.#alarm.cancel();
  }

  /** Slows the member down until {@link resume}. Its messages wait in both directions. If it is `stopped`, its timers wait too. */
  pause(how: Slowness): void {
    if (how === 'stopped') this.clock.pause();
    else this.#waiting = [];
  }

  resume(): void {
    const waiting = this.#waiting ?? [];
    this.#waiting = undefined;
    for (const pass of waiting) pass();
    this.clock.resume();
  }
}

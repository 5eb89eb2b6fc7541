import type { NodeId, Rng } from '@das/kernel';
import type { SimClock } from '../election/sim-clock.js';
import type { VirtualTime } from '@das/memberlist/testing';

interface Waiting {
  readonly process: Process;
  readonly run: () => void;
  readonly timer: boolean;
}

/**
 * Additional delay of every timer (ms). Without this delay, a rounding error could let a timer fire before the machine's own clock has
 * reached the deadline.
 */
const timerLateMs = 0.01;

/** After the machine of a leader was paused for longer than this (ms), the leader must wait before it considers other nodes lost. */
const longPauseMs = 1_700;

/** One machine with its clock, its state (running, suspended or slow) and its current processes. */
export class Machine {
  up = false;
  paused = false;
  /** True if the machine is connected to the bus. */
  onBus = true;
  /** Time since which the machine has been running and connected to the bus (ms). */
  connectedSinceMs = 0;
  /** The end of the last long pause. */
  resumedAtMs: number | undefined;
  /** Maximum delay of everything that runs on the machine (ms). */
  slowMs = 0;
  #pausedAtMs = 0;
  #main: Process;
  #inbox: Waiting[] = [];
  readonly #processes = new Set<Process>();

  constructor(
    readonly name: NodeId,
    /** Number of the machine, from 0. */
    readonly no: number,
    readonly clock: SimClock,
    private readonly time: VirtualTime,
    private readonly rng: Rng,
  ) {
    this.#main = new Process(this, time);
  }

  /** Returns the time of the machine's monotonic clock (ms). */
  readClock(): number {
    return this.clock.toMono(this.time.now);
  }

  start(): void {
    this.up = true;
    this.connectedSinceMs = this.time.now;
    this.#main = this.spawn();
  }

  spawn(): Process {
    const process = new Process(this, this.time);
    this.#processes.add(process);
    return process;
  }

  /** Kills all processes, as SIGKILL does. */
  kill(): void {
    this.up = false;
    this.paused = false;
    this.slowMs = 0;
    this.#inbox = [];
    for (const process of this.#processes) process.alive = false;
    this.#processes.clear();
  }

  end(process: Process): void {
    process.alive = false;
    this.#processes.delete(process);
  }

  /** Delivers a message to the machine, if it is running. */
  receive(run: () => void): void {
    if (this.up) this.#main.deliver(run);
  }

  pause(): void {
    this.paused = true;
    this.#pausedAtMs = this.time.now;
  }

  /**
   * Resumes the machine. Its timers run before the messages that arrived during the pause. This order is the most difficult one for the
   * services, because requests time out although their replies have arrived.
   */
  resume(): void {
    this.paused = false;
    if (this.time.now - this.#pausedAtMs > longPauseMs) this.connectedSinceMs = this.resumedAtMs = this.time.now;
    const inbox = this.#inbox;
    this.#inbox = [];
    for (const { process, run } of inbox.filter(({ timer }) => timer)) this.take(process, run, true);
    for (const { process, run } of inbox.filter(({ timer }) => !timer)) this.take(process, run, false);
  }

  take(process: Process, run: () => void, timer: boolean): void {
    if (!process.alive) return;
    if (this.paused) return void this.#inbox.push({ process, run, timer });
    if (this.slowMs === 0) return run();
    this.time.callAfter(this.rng() * this.slowMs, () => {
      if (!process.alive) return;
      if (this.paused) this.#inbox.push({ process, run, timer });
      else run();
    });
  }
}

/** One process of a service. A message for an ended process does not reach the process that replaces it. */
export class Process {
  alive = true;

  constructor(
    readonly machine: Machine,
    private readonly time: VirtualTime,
  ) {}

  get name(): NodeId {
    return this.machine.name;
  }
  readClock(): number {
    return this.machine.readClock();
  }

  deliver(run: () => void): void {
    this.machine.take(this, run, false);
  }

  /** Calls `run` after `ms` by the machine's own clock. The timer cannot be cancelled, so a late call must be harmless. */
  runAfter(ms: number, run: () => void): void {
    if (!this.alive) return;
    const waitMs = this.machine.clock.toTrueDuration(Math.max(0, ms)) + timerLateMs;
    this.time.callAfter(waitMs, () => this.machine.take(this, run, true));
  }

  runEvery(ms: number, run: () => void): void {
    this.runAfter(ms, () => {
      run();
      this.runEvery(ms, run);
    });
  }
}

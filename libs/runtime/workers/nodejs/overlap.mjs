/** Runs several items of a part at once, and reports them in order. This module decides when items start and when they are given up. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { isValid, messages } from './channel.mjs';
import { ItemTimer, chooseTickMs } from './item-timer.mjs';
import { beginSlice, getFailuresMax, loopMs, nextIteration } from './mapping.mjs';

/** The item to which the running code belongs. */
const current = new AsyncLocalStorage();

const runAsCurrent = (item) => current.run(item, item.run);

/** No item starts while the outcomes that wait for an earlier item have this size (bytes). */
const recordedBytesMax = 8 * 1024 * 1024;

/** Resolves when no promise has a reaction left to run. */
export const drainPromises = () => new Promise((resolve) => process.nextTick(resolve));

/** Runs one part. With `batchSize`, each of its items is a batch, whose number is that of its first item. */
export class Overlap {
  #unreported = [];
  #running = new Set();
  #permits = [];
  #asked = 0;
  #ended = 0;
  #failed = 0;
  #isReading = false;
  #iteratedAt = performance.now();
  #closed;
  #wake = () => {};

  constructor(channel, state, head, items) {
    this.channel = channel;
    this.state = state;
    this.items = items;
    this.most = head.overlap;
    this.size = head.batchSize ?? 1;
    this.failuresMax = getFailuresMax(head);
    this.next = this.from = head.from;
    this.to = head.to;
    this.arrived = head.base === undefined ? head.from : head.to;
    this.startsAhead = head.startsAhead ?? 0;
    this.sliceEnd = beginSlice(head, state);
  }

  /** Returns the content of the message `ended`. @throws Closed. */
  async run() {
    this.state.startedUpTo(this.next);
    this.state.overlap = this;
    const timer = new ItemTimer(this.state, chooseTickMs(this.most), (findExcess) => this.#checkTimeouts(findExcess));
    try {
      for (;;) {
        const woken = new Promise((resolve) => (this.#wake = () => resolve(undefined)));
        if (!(await this.#step())) break;
        await woken;
      }
    } finally {
      timer.stop();
      this.state.overlap = undefined;
    }
    // A read that still waits would take the first frame of the next part.
    return { isSpent: this.#running.size > 0 || this.#isReading };
  }

  /** Records progress of the current item. If the item is unknown, the progress counts for all. */
  recordProgress() {
    const active = current.getStore();
    for (const item of this.#running.has(active) ? [active] : this.#running) item.idleMs = 0;
  }

  /** Returns the running items, oldest first. */
  listRunning() {
    return [...this.#running];
  }

  findActive() {
    return current.getStore();
  }

  /** Does all that needs no wait. Returns whether the part continues. */
  async #step() {
    if (this.#closed !== undefined) throw this.#closed;
    this.#report();
    for (const permit of this.#permits.splice(0)) {
      this.#asked -= 1;
      if (isValid(permit)) await this.#start();
    }
    while (this.startsAhead === 0 && this.#wantsMore() && this.#countRoom() > 0) await this.#start();
    while (this.#wantsMore() && this.#asked < Math.min(this.startsAhead, this.#countRoom())) this.#ask();
    const wanted = Math.min(this.to, this.next + this.most.runningMax * this.size);
    if (this.#wantsMore() && !this.#isReading && this.arrived < wanted) this.#read();
    return this.#unreported.length > 0 || this.#wantsMore() || (this.#asked > 0 && !this.#isHalted());
  }

  #report() {
    const open = this.#unreported.findIndex(({ frames }) => frames === undefined);
    const ended = this.#unreported.splice(0, open < 0 ? this.#unreported.length : open);
    if (ended.length === 0) return;
    this.channel.sendFrames(ended.flatMap(({ frames }) => [...frames.values()]));
    if (this.#unreported.length === this.#running.size) this.state.records.size = 0;
    this.state.at(this.#unreported[0]?.number ?? this.next);
  }

  #isHalted() {
    // A part always runs its first item, because the executor cannot commit a part without any.
    if (this.next > this.from && (this.state.ending.hasBegun || this.state.isLeaseOver)) return true;
    return this.#failed >= this.failuresMax || this.state.hasReached('finish');
  }

  #wantsMore() {
    // Until the first item ends, the part lasts anyway. So further items start even after the time slice.
    const hasSliceEnded = this.#ended > 0 && performance.now() >= this.sliceEnd;
    return this.next < this.to && !hasSliceEnded && !this.#isHalted();
  }

  #countRoom() {
    const { runningMax, startedMax } = this.most;
    if (this.state.records.size > recordedBytesMax) return 0;
    const complete = (this.arrived < this.to ? Math.floor : Math.ceil)((this.arrived - this.next) / this.size);
    return Math.min(complete, runningMax - this.#running.size, startedMax - this.#unreported.length);
  }

  #ask() {
    this.#asked += 1;
    this.#receive(this.channel.ask({ op: 'start' }).answered, (permit) => this.#permits.push(permit));
  }

  #read() {
    this.#isReading = true;
    this.#receive(this.channel.read(), ({ kind, payload }) => {
      this.#isReading = false;
      if (kind === messages.inputEnded) this.to = this.arrived - ((this.arrived - this.from) % this.size);
      if (kind !== messages.page) return;
      const count = payload.readUInt32LE(0);
      this.items.addPage(count, payload.subarray(4));
      this.arrived += count;
    });
  }

  #receive(promise, take) {
    void promise.then(take, (thrown) => (this.#closed = thrown)).then(() => this.#wake());
  }

  /** An item that ends without a wait is recorded before the next one starts. */
  async #start() {
    // The executor first halts the part, and then reads this number. So it knows each item that can still start.
    const to = Math.min(this.next + this.size, this.to);
    this.state.startedUpTo(to);
    if (this.#isHalted()) return this.state.startedUpTo(this.next);
    const number = this.next;
    const item = { ...this.items.prepare(number, to), number, since: performance.now(), ranMs: 0, idleMs: 0 };
    this.next = to;
    this.#unreported.push(item);
    this.#running.add(item);
    this.#receive(this.state.context.run(runAsCurrent, item), (outcome) => this.#end(item, outcome));
    await drainPromises();
    if (performance.now() - this.#iteratedAt < loopMs) return;
    this.#report();
    await nextIteration();
    this.#iteratedAt = performance.now();
  }

  #end(item, { frames, failures }) {
    if (!this.#running.delete(item)) return;
    item.frames = frames;
    for (const [number, frame] of frames) this.state.records.add(number, frame);
    this.state.at();
    this.#ended += 1;
    this.#failed += failures;
  }

  /** A promise cannot be stopped. So no further item starts, and the executor kills the worker after the part. */
  #giveUp(item, cause) {
    const failure = this.state.ending.giveUp(cause);
    this.#end(item, item.fail(failure));
  }

  #checkTimeouts(findExcess) {
    const isStopped = this.state.hasReached('report');
    for (const item of this.#running) {
      const cause = isStopped ? { code: 'ITEM_INTERRUPTED', message: 'stopped' } : findExcess(item, this.most);
      if (cause !== undefined) this.#giveUp(item, cause);
    }
    this.#wake();
  }
}

/** Runs single items of several jobs at once, and reports each as soon as it has ended. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { Closed, createFrame, createItemFrame, isValid, messages } from './channel.mjs';
import { ItemTimer, chooseTickMs } from './item-timer.mjs';
import { Locks } from './locks.mjs';
import { loopMs, nextIteration } from './mapping.mjs';
import { ScriptItems } from './overlap-items.mjs';
import { drainPromises } from './overlap.mjs';
import { Missing } from './script.mjs';

/** The item to which the running code belongs. */
const current = new AsyncLocalStorage();
/** Also finds an item whose code outlasts it, while the worker runs an ordinary part. */
export const findPlacedItem = () => current.getStore();
/** A larger outcome is sent at once, because a record would only copy it (bytes). */
const recordBytesMax = 64 * 1024;
/** Maximum size of the printed text in one frame (bytes). */
const printBytesMax = 64 * 1024;
const noJob = { job: null, part: null, attempt: null };
const createEndFrame = (end) => createFrame(messages.ended, Buffer.from(JSON.stringify(end)));

/** An item, with the values that the module `das` has for it. */
class PlacedItem {
  since = performance.now();
  ranMs = 0;
  idleMs = 0;
  isCancelled = false;
  hasEnded = false;
  hasPrinted = false;
  /** Number of replies of the executor for which the item waits. This time does not count for its timeout. */
  waits = 0;
  /** Returns the outcome for a failure that the item does not report itself. */
  fail;
  #channel;
  #locks;
  #controller;

  constructor(head, channel) {
    this.head = head;
    this.number = head.from;
    this.job = head.job;
    this.context = head.context ?? {};
    this.part = head.part;
    this.attempt = head.attempt;
    this.isRepeat = head.isRepeat ?? false;
    this.traceparent = head.traceparent ?? null;
    this.#channel = channel;
  }

  get signal() {
    return (this.#controller ??= new AbortController()).signal;
  }

  /** Also carries the requests for objects. */
  get locks() {
    if (this.#locks !== undefined) return this.#locks;
    const ask = (question) => this.#ask(question);
    this.#locks = new Locks({ ...this.#channel.forItem(this.head.id), ask }, () => {});
    if (!this.hasEnded) this.#locks.begin(false);
    return this.#locks;
  }

  #ask(question) {
    const { answered, drop } = this.#channel.forItem(this.head.id).ask(question);
    this.waits += 1;
    return { answered: answered.finally(() => (this.waits -= 1)), drop };
  }

  /** Resolves when the rates of its job let the item start. */
  async waitForStart() {
    while (!isValid(await this.#ask({ op: 'start' }).answered));
  }

  print(fd, bytes) {
    this.hasPrinted = true;
    const channel = this.#channel.forItem(this.head.id);
    for (let at = 0; at < bytes.length; at += printBytesMax)
      channel.send(messages.printed, Buffer.of(fd), bytes.subarray(at, at + printBytesMax));
  }

  end() {
    this.hasEnded = true;
    this.#locks?.end();
  }

  cancel() {
    this.isCancelled = true;
    (this.#controller ??= new AbortController()).abort();
  }
}

export class Places {
  #waiting = [];
  #running = new Map();
  /** The outcomes that are recorded, but not sent. */
  #unsent = [];
  #isStarting = false;
  #hasRunItem = false;
  #timer;

  /** `enter` calls a function in the asynchronous context of the script, and in a trace. */
  constructor(channel, state, script, enter) {
    this.channel = channel;
    this.state = state;
    this.script = script;
    this.enter = enter;
  }

  add(head) {
    if (this.state.places === undefined) this.#open();
    this.#waiting.push(head);
    if (!this.#isStarting) this.#startWaiting().catch(ignoreClosed);
  }

  /** Must be called before an ordinary part. The executor sends one only when all items have ended. */
  close() {
    if (this.state.places === undefined) return;
    this.#stopTimer();
    this.state.places = this.state.overlap = undefined;
  }

  /** Stops waiting for an item whose outcome is no longer needed. Its code can continue until the executor stops the worker. */
  cancel(id) {
    this.#waiting = this.#waiting.filter((head) => head.id !== id);
    const item = this.#running.get(id);
    if (item === undefined) return;
    this.#running.delete(id);
    item.end();
    current.run(item, () => item.cancel());
  }

  findActive() {
    return current.getStore();
  }

  /** Returns a running item, if all of them belong to one job. */
  findOnlyJob() {
    const [first] = this.#running.values();
    return [...this.#running.values()].every(({ job }) => job === first.job) ? first : undefined;
  }

  /** Records progress of the current item. If the item is unknown, the progress counts for all. */
  recordProgress() {
    const active = current.getStore();
    for (const item of active === undefined ? this.#running.values() : [active]) item.idleMs = 0;
  }

  /** The executor knows which items run, and asks only which one blocks the worker. */
  listRunning() {
    const active = current.getStore();
    return active === undefined ? [] : [{ number: active.head.id, since: active.since }];
  }

  #open() {
    this.state.places = this.state.overlap = this;
    this.state.records.size = 0;
    this.script.begin(noJob);
  }

  async #startWaiting() {
    this.#isStarting = true;
    let iteratedAt = performance.now();
    while (this.#waiting.length > 0) {
      this.#start(this.#waiting.shift());
      // An item that ends without a wait is recorded before the next one starts.
      await drainPromises();
      if (performance.now() - iteratedAt < loopMs) continue;
      await nextIteration();
      iteratedAt = performance.now();
    }
    this.#isStarting = false;
  }

  #start(head) {
    if (!this.#mayStart(head)) return this.channel.sendFrames([createItemFrame(head.id, createEndFrame({}))]);
    this.#hasRunItem = true;
    const item = new PlacedItem(head, this.channel);
    this.state.startedUpTo(head.id + 1);
    this.#running.set(head.id, item);
    if (this.script.isBound) this.script.begin(head);
    this.#watchTime(chooseTickMs(head));
    this.enter(item.traceparent, () => current.run(item, () => this.#run(item))).catch(ignoreClosed);
  }

  /** A worker always runs its first item, because otherwise a script that ends each worker would never get a result. */
  #mayStart({ job, attempt, isRepeat = false }) {
    if (this.state.ending.hasBegun && this.#hasRunItem) return false;
    const isAlike = (item) => item.job === job && item.attempt === attempt && item.isRepeat === isRepeat;
    return !this.script.isBound || [...this.#running.values()].every(isAlike);
  }

  async #run(item) {
    const { from, base, line } = item.head;
    try {
      const items = new ScriptItems(this.script, { from, base, buckets: 0 }, undefined);
      if (line !== undefined) items.addPage(1, Buffer.from(line));
      const { run, fail } = items.prepare(from);
      item.fail = fail;
      if (item.head.needsStart) await item.waitForStart();
      if (item.hasEnded) return;
      this.#end(item, (await run()).frames.get(from));
    } catch (thrown) {
      if (!(thrown instanceof Missing)) throw thrown;
      this.#end(item, createEndFrame({ fatal: { message: thrown.message } }));
    }
  }

  /** Outcomes that are ready together are sent in one write. Until then, the executor finds them in the records if it needs them. */
  #end(item, outcome) {
    const { id } = item.head;
    if (!this.#running.delete(id)) return;
    item.end();
    const frame = createItemFrame(id, outcome);
    this.#unsent.push(frame);
    // A record could overtake the printed text, which would then miss the log of its job.
    if (item.hasPrinted || frame.length > recordBytesMax || !this.state.records.add(id, outcome)) return this.#send();
    this.state.at(id);
    if (this.#unsent.length === 1) setImmediate(() => this.#send());
  }

  #send() {
    try {
      this.channel.sendFrames(this.#unsent.splice(0));
    } catch (thrown) {
      ignoreClosed(thrown);
    }
    this.state.clearRecords();
  }

  #watchTime(tickMs) {
    if (this.#timer?.tickMs <= tickMs) return;
    this.#stopTimer();
    this.#timer = new ItemTimer(this.state, tickMs, (findExcess) => {
      if (this.#running.size === 0) this.#stopTimer();
      for (const item of this.#running.values()) {
        if (item.waits > 0) item.idleMs = 0;
        const excess = findExcess(item, item.head);
        if (excess !== undefined)
          this.#end(item, item.fail(this.state.ending.giveUp(excess)).frames.get(item.head.from));
      }
    });
  }

  #stopTimer() {
    this.#timer?.stop();
    this.#timer = undefined;
  }
}

/** The main loop ends the worker when the executor has closed the connection. */
function ignoreClosed(thrown) {
  if (!(thrown instanceof Closed)) throw thrown;
}

/**
 * Runs `map` for the items of a part. Sends the results in order, and one failure for each failed item. After too many failures, or at the
 * end of the time slice, the rest of the part is returned to the leader.
 */
import { Closed, messages, u32 } from './channel.mjs';
import { linesOf, quoteLongIntegers } from './encode.mjs';
import { chooseCoding } from './exact.mjs';
import { describe, scrub } from './failures.mjs';
import { createFailureFrame, createPairsFrame, createResultFrame, textOf } from './outcomes.mjs';
import { Pairs, PairsError, joinBuckets } from './pairs.mjs';
import { weighFailure } from './retrying.mjs';
import { mustSettle } from './script.mjs';

const failuresMax = 20;
export const getFailuresMax = ({ endsAtFailure }) => (endsAtFailure ? 1 : failuresMax);
export const flushChars = 64 * 1024;
const flushMs = 50;
/**
 * Maximum time before results are sent if the script defines `combine` (ms). It is longer than {@link flushMs}, because `combine` can merge
 * more values if it receives more pairs at a time.
 */
const flushPairsMs = 1_000;
/** A result with at least this length is sent alone, so that it does not delay other results. */
const longChars = 256 * 1024;
/**
 * Maximum time for which the worker processes items without returning to the event loop (ms). The event loop runs the script's timers and
 * signal handlers.
 */
export const loopMs = 10;

/** Too many items failed or the time slice has ended, so the rest of the part is returned to the leader. */
export class Full extends Error {}

/**
 * Returns the time at which the time slice of the part ends, on the clock of `performance.now`. The progress counter shows the executor that
 * the slice has begun.
 */
export function beginSlice({ from, runMs }, state) {
  if (runMs === undefined) return Number.POSITIVE_INFINITY;
  const end = performance.now() + runMs;
  state.at(from);
  state.count();
  return end;
}

export const nextIteration = () => new Promise((resolve) => setImmediate(resolve));

/** Runs `map` for the items of one part. */
export class Mapper {
  #lines = [];
  #size = 0;
  #failed = 0;
  #flushedAt = performance.now();
  #iteratedAt = performance.now();

  constructor(channel, script, state, head) {
    this.channel = channel;
    this.script = script;
    this.state = state;
    this.coding = chooseCoding(script);
    this.to = head.to;
    this.at = this.sent = this.from = head.from;
    this.sliceEnd = beginSlice(head, state);
    const { output } = state;
    const caller = script.caller('map');
    const map = (item) => state.context.run(caller, item);
    const call = head.startsAhead === undefined ? map : (item) => channel.startWhenPermitted(() => map(item));
    this.call = output === undefined ? call : (item) => (output.enter(this.at, item), call(item));
    this.failuresMax = getFailuresMax(head);
    this.pairs = head.buckets ? new Pairs(script, head.buckets) : undefined;
    /** Without effects, the finished items may run again after a crash. */
    this.isRecording = head.mayHaveEffects === true;
    state.beginEffects = () => {
      this.isRecording = true;
      if (this.#lines.length > 0) this.#flushLines();
    };
  }

  /** Sends the finished results while an asynchronous item waits. Returns a function that ends this. */
  flushInBackground() {
    const timer = setInterval(() => this.#lines.length > 0 && this.#flushLines(), 3 * flushMs);
    return () => clearInterval(timer);
  }

  runRange(base) {
    const first = base + this.at;
    return this.#map(this.to - this.at, (i) => first + i);
  }

  /** Maps the next `count` items. `block` contains them as JSON lines. */
  async runBlock(count, block) {
    const items = parsed(block, this.coding.decode);
    if (items?.length === count) {
      if (this.script.files === undefined) return this.#map(count, (i) => items[i]);
      const first = this.at;
      await this.#map(count, (i) => this.script.files.open(first + i, items[i]));
      // Sends the results immediately, because the executor fetches further input files only after it has received these results.
      return this.flush();
    }
    // The block contains an invalid item. To find this item, the block is parsed again line by line.
    if (count > 0) for (const line of linesOf(block)) await this.#mapLine(line);
  }

  async #mapLine(line) {
    this.state.at(this.at);
    let item;
    try {
      item = this.script.has('split') ? this.coding.decode(line)[0] : JSON.parse(quoteLongIntegers(line.toString()));
    } catch (thrown) {
      return this.#failWith(
        { message: scrub(`the item is not JSON: ${thrown.message}`) },
        line.toString('utf8', 0, 1000),
      );
    }
    return this.#map(1, () => item);
  }

  async #map(count, itemAt) {
    if (this.pairs !== undefined) return this.#mapPairs(this.pairs, count, itemAt);
    const { state, call, script } = this;
    for (let i = 0; i < count; i += 1) {
      // The position comes before the clock, so that the executor sees every item that can still start.
      state.at(this.at);
      if (this.#size >= flushChars || this.#isDue(flushMs)) await this.#flushOrEnd();
      const item = itemAt(i);
      try {
        const given = call(item);
        const line = this.coding.encode(mustSettle(given) ? await script.settled(given) : given);
        if (line.length > longChars) await this.#send(createResultFrame(line));
        else this.#add(line);
      } catch (thrown) {
        await this.#fail(thrown, item);
      }
    }
    state.at();
  }

  #add(line) {
    this.#lines.push(line);
    this.#size += line.length + 1;
    this.at += 1;
    if (this.isRecording && !this.state.records.addResult(this.at - 1, line)) this.#flushLines();
  }

  async #mapPairs(pairs, count, itemAt) {
    const everyMs = pairs.combines ? flushPairsMs : flushMs;
    for (let i = 0; i < count; i += 1) {
      this.state.at(this.at);
      if (pairs.full || this.#isDue(everyMs)) await this.#flushOrEnd();
      const item = itemAt(i);
      try {
        const given = this.call(item);
        const lines = await pairs.add(mustSettle(given) ? await this.script.settled(given) : given);
        this.at += 1;
        if (this.isRecording && lines !== undefined) await this.#recordPairs(lines);
      } catch (thrown) {
        await this.#fail(thrown, item);
      }
    }
    this.state.at();
  }

  async #recordPairs(lines) {
    if (!this.state.records.add(this.at - 1, createPairsFrame(1, joinBuckets(lines)))) await this.flush();
  }

  #isDue(everyMs) {
    return this.state.ending.hasBegun || performance.now() >= Math.min(this.#flushedAt + everyMs, this.sliceEnd);
  }

  /** Sends the results that are finished. @throws Full after a stop. If an item has run, also after the time slice or at the worker's end. */
  async #flushOrEnd() {
    this.#flushedAt = performance.now();
    await this.flush();
    const isOver = this.state.ending.hasBegun || performance.now() >= this.sliceEnd || this.state.isLeaseOver;
    if ((isOver && this.at > this.from) || this.state.hasReached('finish')) throw new Full();
  }

  /** Sends the results that are finished. The executor keeps them even if this process exits. */
  async flush() {
    const now = performance.now();
    await this.#sendFinished(this.at);
    if (now - this.#iteratedAt < loopMs) return;
    await nextIteration();
    this.#iteratedAt = performance.now();
  }

  async #sendFinished(begunUpTo) {
    if (this.at === this.sent) return;
    if (this.pairs === undefined) this.#flushLines();
    else await this.#flushPairs(this.pairs, begunUpTo);
  }

  #flushLines() {
    this.#lines.push('');
    const body = Buffer.from(this.#lines.join('\n'));
    this.#lines = [];
    this.#size = 0;
    this.channel.send(messages.results, u32(this.at - this.sent), body);
    this.#markSent();
  }

  #markSent() {
    this.sent = this.at;
    this.state.clearRecords();
  }

  async #flushPairs(pairs, begunUpTo) {
    let parts;
    try {
      parts = await pairs.take();
    } catch (thrown) {
      if (!(thrown instanceof PairsError)) throw thrown;
      // `combine` failed for the pairs of several items, so the responsible item is unknown. The failure is reported for the first one. The
      // executor decides about the others.
      this.state.startedUpTo(begunUpTo);
      this.channel.sendFrames([createFailureFrame(this.sent, describe(thrown.cause, this.script.sources))]);
      throw new Full();
    }
    this.channel.sendFrames([createPairsFrame(this.at - this.sent, parts)]);
    this.#markSent();
  }

  /** Sends the outcome of the next item after the finished results. */
  async #send(frame) {
    await this.#sendFinished(this.at + 1);
    this.channel.sendFrames([frame]);
    this.at += 1;
    this.#markSent();
  }

  async #fail(thrown, item) {
    if (thrown instanceof Closed || thrown instanceof Full) throw thrown;
    await this.#failWith(describe(thrown, this.script.sources), textOf(item));
  }

  /** @throws Full after too many failures. */
  async #failWith(failure, text) {
    await this.#send(createFailureFrame(this.at, failure, text));
    this.#failed += weighFailure(failure);
    if (this.#failed >= this.failuresMax) throw new Full();
  }
}

function parsed(block, decode) {
  try {
    return decode(block);
  } catch {
    return undefined;
  }
}

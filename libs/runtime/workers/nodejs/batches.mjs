/** Runs `map` with arrays of items, for the option `batchSize`. Each item still has its own outcome. */
import { Closed, createFrame, messages, u32 } from './channel.mjs';
import { linesOf } from './encode.mjs';
import { chooseCoding } from './exact.mjs';
import { describe, isError, scrub } from './failures.mjs';
import { beginSlice, flushChars, getFailuresMax, loopMs, nextIteration } from './mapping.mjs';
import { createFailureFrame, createPairsFrame, createResultFrame, textOf } from './outcomes.mjs';
import { Overlap } from './overlap.mjs';
import { Pairs, PairsError } from './pairs.mjs';
import { weighFailure } from './retrying.mjs';
import { mustSettle } from './script.mjs';

/** Runs a `map` part in batches. Returns the content of the message `ended`. @throws Missing; Closed. */
export function mapBatches(channel, script, state, head) {
  const batches = new ScriptBatches(script, head);
  return head.overlap ? new Overlap(channel, state, head, batches).run() : runInTurn(channel, state, head, batches);
}

/** Sends the outcomes of each batch before the next one starts, so nothing needs a record. */
async function runInTurn(channel, state, head, batches) {
  const sliceEnd = beginSlice(head, state);
  let iteratedAt = performance.now();
  let failed = 0;
  state.startedUpTo(head.from);
  for (let from = head.from; from < head.to && failed < getFailuresMax(head); from += head.batchSize) {
    const to = Math.min(from + head.batchSize, head.to);
    if (from > head.from && (state.ending.hasBegun || state.isLeaseOver || performance.now() >= sliceEnd)) break;
    if (!(await receiveItems(channel, batches, to))) break;
    if (head.startsAhead !== undefined) await channel.startWhenPermitted(() => {});
    // The executor first halts the part, and then reads this number. So it knows each item that can still start.
    state.startedUpTo(to);
    if (state.hasReached('finish')) {
      state.startedUpTo(from);
      break;
    }
    const { frames, failures } = await state.context.run(batches.prepare(from, to).run);
    channel.sendFrames([...frames.values()]);
    state.at(to);
    failed += failures;
    if (performance.now() - iteratedAt < loopMs) continue;
    await nextIteration();
    iteratedAt = performance.now();
  }
  return {};
}

/** Resolves with false if the input ends before the item `to`. */
async function receiveItems(channel, batches, to) {
  while (batches.arrived < to) {
    const { kind, payload } = await channel.read();
    if (kind === messages.inputEnded) return false;
    if (kind === messages.page) batches.addPage(payload.readUInt32LE(0), payload.subarray(4));
  }
  return true;
}

/** Stands for an item that is not JSON. It fails alone, and the script does not get it. */
class Unreadable {
  constructor(line, thrown) {
    this.failure = { message: scrub(`the item is not JSON: ${thrown.message}`) };
    this.text = line.toString('utf8', 0, 1000);
  }
}

/** Collects the outcomes of the items of a batch, in order. Results that follow each other share a frame. */
class Outcomes {
  /** The frames by their first items. */
  #frames = new Map();
  #lines = [];
  #chars = 0;
  #failures = 0;

  constructor(from) {
    this.at = from;
  }

  /** @throws NotJson if the result is too large. */
  addResult(line) {
    if (line.length > flushChars) return this.addFrame(createResultFrame(line));
    this.#lines.push(line);
    this.at += 1;
    if ((this.#chars += line.length) > flushChars) this.#closeLines();
  }

  addFrame(frame) {
    this.#closeLines();
    this.#frames.set(this.at++, frame);
  }

  addFailure(item, failure) {
    const isUnreadable = item instanceof Unreadable;
    this.#failures += isUnreadable ? 1 : weighFailure(failure);
    this.addFrame(
      createFailureFrame(this.at, isUnreadable ? item.failure : failure, isUnreadable ? item.text : textOf(item)),
    );
  }

  finish() {
    this.#closeLines();
    return { frames: this.#frames, failures: this.#failures };
  }

  #closeLines() {
    const count = this.#lines.length;
    if (count === 0) return;
    const body = Buffer.from(`${this.#lines.join('\n')}\n`);
    this.#frames.set(this.at - count, createFrame(messages.results, u32(count), body));
    this.#lines = [];
    this.#chars = 0;
  }
}

/** Has the methods of `ScriptItems` that `Overlap` uses. */
class ScriptBatches {
  #waiting = [];

  constructor(script, { base, from, to, buckets }) {
    this.script = script;
    this.call = script.caller('map');
    this.coding = chooseCoding(script);
    this.base = base;
    this.buckets = buckets;
    this.arrived = base === undefined ? from : to;
  }

  addPage(count, block) {
    if (count === 0) return;
    const items = this.#decode(block, count);
    this.#waiting = this.#waiting.concat(
      items instanceof Unreadable ? [...linesOf(block)].flatMap((line) => this.#decode(line, 1)) : items,
    );
    this.arrived += count;
  }

  #decode(lines, count) {
    try {
      const items = this.coding.decode(lines);
      if (items.length === count) return items;
      throw new SyntaxError('a line must have one value');
    } catch (thrown) {
      return new Unreadable(lines, thrown);
    }
  }

  prepare(from, to) {
    const { base } = this;
    const items =
      base === undefined
        ? this.#waiting.splice(0, to - from)
        : Array.from({ length: to - from }, (_, at) => base + from + at);
    const fail = (failure) => {
      const outcomes = new Outcomes(from);
      for (const item of items) outcomes.addFailure(item, failure);
      return outcomes.finish();
    };
    return { run: () => this.#run(from, items, fail), fail };
  }

  async #run(from, items, fail) {
    // The script may change its array.
    const given = items.filter((item) => !(item instanceof Unreadable));
    const count = given.length;
    let values;
    try {
      values = (count > 0 ? await this.script.settled(this.call(given)) : undefined) ?? Array(count).fill(undefined);
    } catch (thrown) {
      return fail(this.#describe(thrown));
    }
    if (!Array.isArray(values) || values.length !== count) return fail(explainWrongResult(values, count));
    return this.#encode(new Outcomes(from), items, values.values());
  }

  async #encode(outcomes, items, values) {
    for (const item of items) {
      try {
        if (item instanceof Unreadable) throw item;
        const given = values.next().value;
        const value = mustSettle(given) ? await this.script.settled(given) : given;
        if (typeof value === 'object' && (value instanceof Error || isError(value))) throw value;
        if (this.buckets) outcomes.addFrame(await this.#toPairsFrame(value));
        else outcomes.addResult(this.coding.encode(value));
      } catch (thrown) {
        outcomes.addFailure(item, this.#describe(thrown));
      }
    }
    return outcomes.finish();
  }

  async #toPairsFrame(value) {
    const pairs = new Pairs(this.script, this.buckets);
    await pairs.add(value);
    return createPairsFrame(1, await pairs.take());
  }

  /** @throws Closed. */
  #describe(thrown) {
    if (thrown instanceof Closed) throw thrown;
    return describe(thrown instanceof PairsError ? thrown.cause : thrown, this.script.sources);
  }
}

const explainWrongResult = (values, count) => ({
  message: `the function got a batch of ${count}, but returned ${Array.isArray(values) ? `an array of ${values.length}` : 'no array'}`,
  hint: 'return an array with one element for each item, or nothing',
});

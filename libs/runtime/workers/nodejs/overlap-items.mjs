/** Runs the items of a part that overlap, and turns each outcome into its frame. */
import { Closed } from './channel.mjs';
import { linesOf } from './encode.mjs';
import { chooseCoding } from './exact.mjs';
import { describe, scrub } from './failures.mjs';
import { createFailureFrame, createPairsFrame, createResultFrame, textOf } from './outcomes.mjs';
import { LeftFiles } from './output-folder.mjs';
import { Overlap } from './overlap.mjs';
import { Pairs, PairsError } from './pairs.mjs';
import { weighFailure } from './retrying.mjs';
import { collected, isGenerator } from './script.mjs';

/** Runs a `map` part with several items at once. Returns the content of the message `ended`. @throws Missing; Closed. */
export async function mapAtOnce(channel, script, state, head) {
  const items = new ScriptItems(script, head, state.output);
  // The items have one working directory, so it must not be the folder of the first item.
  state.output?.end();
  const shared = state.output && new LeftFiles();
  const end = await new Overlap(channel, state, head, items).run();
  const left = shared?.find();
  return left === undefined ? end : { fatal: explainSharedFile(left) };
}

const explainSharedFile = (name) => ({
  code: 'OUTPUT_SHARED',
  message: `the file '${name}' belongs to no item, because items that run at once share the working directory`,
  hint: 'write it into the folder das.outputDir()',
});

/** `frames` has the frames by their first items, and `failures` is the number of failed items. */
const toOutcome = (number, frame, failures) => ({ frames: new Map([[number, frame]]), failures });

export class ScriptItems {
  #lines = new Map();
  #arrived;

  constructor(script, { base, from, buckets }, output) {
    this.output = output;
    this.script = script;
    this.files = script.files;
    this.call = script.caller('map');
    this.coding = chooseCoding(script);
    this.base = base;
    this.buckets = buckets;
    this.#arrived = from;
  }

  addPage(count, block) {
    if (count > 0) for (const line of linesOf(block)) this.#lines.set(this.#arrived++, line);
  }

  /**
   * Prepares an item. `run` runs it, and resolves with its outcome: {frames, failures}. `fail` returns the outcome for a failure that the item
   * does not report itself.
   */
  prepare(number) {
    const line = this.#lines.get(number);
    this.#lines.delete(number);
    let item;
    try {
      [item] = line === undefined ? [this.base + number] : this.coding.decode(line);
    } catch (thrown) {
      const failure = { message: scrub(`the item is not JSON: ${thrown.message}`) };
      const fail = () => toOutcome(number, createFailureFrame(number, failure, line.toString('utf8', 0, 1000)), 1);
      return { run: async () => fail(), fail };
    }
    if (this.files !== undefined) item = this.files.open(number, item);
    const removeFile = this.files?.keepLast();
    const fail = (failure) =>
      toOutcome(number, createFailureFrame(number, failure, textOf(item)), weighFailure(failure));
    const run = async () => {
      try {
        return toOutcome(number, await this.#map(item), 0);
      } catch (thrown) {
        if (thrown instanceof Closed) throw thrown;
        return fail(describe(thrown instanceof PairsError ? thrown.cause : thrown, this.script.sources));
      } finally {
        removeFile?.();
      }
    };
    return { folder: this.output?.create(number, item), run, fail };
  }

  async #map(item) {
    const given = await this.call(item);
    const value = isGenerator(given) ? await this.script.follow(collected(given)) : given;
    if (!this.buckets) return createResultFrame(this.coding.encode(value));
    const pairs = new Pairs(this.script, this.buckets);
    await pairs.add(value);
    return createPairsFrame(1, await pairs.take());
  }
}

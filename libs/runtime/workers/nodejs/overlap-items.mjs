/** Runs the items of a part that overlap. The mapper for one item at a time reports the outcomes. */
import { decodeLines, linesOf } from './encode.mjs';
import { LeftFiles } from './output-folder.mjs';
import { Mapper, textOf } from './mapping.mjs';
import { Overlap } from './overlap.mjs';
import { collected, isGenerator } from './script.mjs';

/** Runs a `map` part with several items at once. Returns the content of the message `ended`. @throws Missing; Closed. */
export async function mapAtOnce(channel, script, state, head) {
  // `Overlap` observes the time slice and the rate, so the mapper must not.
  const mapper = new Mapper(channel, script, state, { ...head, runMs: undefined, startsAhead: undefined });
  mapper.outcomes.failuresMax = head.overlap.failuresMax;
  // The items have one working directory, so it must not be the folder of the first item.
  state.output?.end();
  const shared = state.output && new LeftFiles();
  const end = await new Overlap(channel, state, head, new ScriptItems(mapper, script, head.base, state.output)).run();
  const left = shared?.find();
  return left === undefined ? end : { fatal: explainSharedFile(left) };
}

const explainSharedFile = (name) => ({
  code: 'OUTPUT_SHARED',
  message: `the file '${name}' belongs to no item, because items that run at once share the working directory`,
  hint: 'write it into the folder das.outputDir()',
});

class ScriptItems {
  #lines = new Map();
  #arrived;

  constructor(mapper, script, base, output) {
    this.output = output;
    this.mapper = mapper;
    this.script = script;
    this.files = script.files;
    this.call = script.caller('map');
    this.base = base;
    this.#arrived = mapper.at;
  }

  addPage(count, block) {
    if (count > 0) for (const line of linesOf(block)) this.#lines.set(this.#arrived++, line);
  }

  /**
   * Prepares an item. `run` runs it. `report(end)` sends what `end` returns or throws, and `fail` sends a failure. One of these two must be
   * called, in the order of the items.
   */
  prepare(number) {
    const { mapper } = this;
    const line = this.#lines.get(number);
    this.#lines.delete(number);
    let item;
    try {
      [item] = line === undefined ? [this.base + number] : decodeLines(line);
    } catch (thrown) {
      const report = () => mapper.mapLine(line);
      return { run: () => Promise.reject(thrown), report, fail: report };
    }
    if (this.files !== undefined) item = this.files.open(number, item);
    const removeFile = this.files?.keepLast();
    return {
      folder: this.output?.create(number, item),
      run: async () => {
        const value = await this.call(item);
        return isGenerator(value) ? this.script.follow(collected(value)) : value;
      },
      report: (end) => mapper.replay(item, end).finally(removeFile),
      fail: (failure) => mapper.failWith(failure, textOf(item)),
    };
  }

  flush() {
    return this.mapper.flush();
  }
}

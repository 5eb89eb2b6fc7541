// The environment of Jest. It implements `@das/testing/run`, and reports each spec file, also if many files share the sandbox.
import { relative } from 'node:path';
import { inspect } from 'node:util';
import { TestEnvironment } from 'jest-environment-node';
import { formatFailure } from './failures.mjs';
import { findMissing, formatReason, formatSkipNote, otherTitle, parseReason, root } from './needs.mjs';
import { startTimer, writeResult } from './results.mjs';

/** `jest.setTimeout` stores its value under this key of the sandbox. */
const timeoutKey = Symbol.for('TEST_TIMEOUT_SYMBOL');

/** Stops a test whose needs are not met. */
class Skip extends Error {}

const listTests = (node) => (node.type === 'test' ? [node] : node.children.flatMap(listTests));
const listTitles = (node) => (node.parent ? [...listTitles(node.parent), node.name] : []);
/** Jest stores an error alone, or together with one that has the stack of the test. */
const unwrap = (error) => (Array.isArray(error) ? (error[0] ?? error[1]) : error);
const formatErrors = (errors) => errors.map((error) => unwrap(error)?.stack ?? inspect(unwrap(error))).join('\n');

function reportToQueue(result) {
  writeResult(result);
  const { name, failures, seconds } = result;
  // Jest itself is silent until the last file has ended.
  if (name.startsWith('e2e/'))
    process.stderr.write(`${failures.length > 0 ? 'FAILED' : 'ok'} ${name} (${Math.round(seconds)} s)\n`);
}

function explainSkips({ name, skips }) {
  const missing = [...new Set(skips.flatMap(parseReason))];
  if (missing.length > 0) process.stderr.write(`${formatSkipNote(name, formatReason(missing))}\n`);
}

export default class Environment extends TestEnvironment {
  /** The state of jest-circus. */
  #state;
  /** The path of the only spec file. Undefined if entry.cjs loads the files, each in its own `describe`. */
  #alone;
  /** The reasons why tests and blocks are skipped. */
  #reasons = new Map();
  /** The registered work of each file, by its block. */
  #files = new Map();
  #running;
  #afterLastFile = [];
  #defaultTimeout;

  constructor(config, context) {
    super(config, context);
    this.#defaultTimeout = config.projectConfig.testTimeout;
    if (!context.testPath.endsWith('entry.cjs')) this.#alone = relative(root, context.testPath);
    this.global.dasTestRun = {
      seed: Number(process.env.DAS_TEST_SEED ?? 1),
      needs: (names) => this.#skipFor(findMissing(names)),
      needsAbility: (name, isThere) => this.#skipFor(isThere ? [] : [name]),
      afterFile: (work) => (this.#findFile()?.afterFile ?? this.#afterLastFile).push(work),
      afterLastFile: (work) => this.#afterLastFile.push(work),
      explainFailures: (explain) => this.#findFile()?.explainers.push(explain),
    };
  }

  async handleTestEvent({ name, describeBlock, test }, state) {
    this.#state = state;
    // Jest itself would take the timeout of the root configuration for all projects.
    if (name === 'setup') state.testTimeout = this.#defaultTimeout;
    if (name === 'finish_describe_definition') this.#keepTimeout(state.currentDescribeBlock);
    if (name === 'run_start') this.#markSkipped();
    if (name === 'run_describe_start' && this.#isFile(describeBlock)) this.#startFile(describeBlock);
    if (name === 'test_done' && test.errors.length > 0) await this.#skipOrExplain(test);
    if (name === 'run_describe_finish' && this.#isFile(describeBlock)) await this.#finishFile(describeBlock);
    if (name === 'run_finish') await this.#cleanUp(this.#afterLastFile);
  }

  #isFile = (block) => (this.#alone ? block : block.parent) === this.#state.rootDescribeBlock;

  /** Returns the record of the file that is loading or running. */
  #findFile(block = this.#state.hasStarted ? this.#running : this.#state.currentDescribeBlock) {
    while (block && !this.#isFile(block)) block = block.parent;
    if (block && !this.#files.has(block)) this.#files.set(block, { afterFile: [], explainers: [] });
    return this.#files.get(block);
  }

  #skipFor(missing) {
    if (missing.length === 0) return;
    if (this.#state.hasStarted) throw new Skip(formatReason(missing));
    const block = this.#state.currentDescribeBlock;
    this.#reasons.set(block, [...(this.#reasons.get(block) ?? []), ...missing]);
  }

  #markSkipped() {
    for (const [block, missing] of [...this.#reasons])
      for (const test of listTests(block)) {
        test.mode = 'skip';
        this.#reasons.set(test, [...(this.#reasons.get(test) ?? []), ...missing]);
      }
  }

  /** Limits `jest.setTimeout` to the file that has just been loaded. */
  #keepTimeout(outer) {
    if (this.#alone || outer !== this.#state.rootDescribeBlock) return;
    this.#findFile(outer.children.at(-1)).timeout = this.global[timeoutKey];
    this.global[timeoutKey] = undefined;
  }

  #startFile(block) {
    this.#running = block;
    const file = Object.assign(this.#findFile(), { stop: startTimer(), errors: this.#state.unhandledErrors.length });
    if (!this.#alone) this.#state.testTimeout = file.timeout ?? this.#defaultTimeout;
  }

  async #skipOrExplain(test) {
    const first = unwrap(test.errors[0]);
    if (first instanceof Skip) return Object.assign(test, { status: 'skip', errors: [], reason: first.message });
    for (const explain of this.#findFile().explainers) {
      const text = await Promise.resolve().then(explain).catch(String);
      if (text) test.errors.push(Object.assign(new Error(text), { stack: text }));
    }
  }

  async #cleanUp(works) {
    while (works.length > 0)
      await Promise.resolve()
        .then(works.pop())
        .catch((error) => this.#state.unhandledErrors.push(error));
  }

  async #finishFile(block) {
    const file = this.#findFile();
    await this.#cleanUp(file.afterFile);
    this.#running = undefined;
    const name = (this.#alone ?? block.name) + (process.env.DAS_TEST_VARIANT ?? '');
    const result = {
      name,
      ...this.#count(name, block, this.#state.unhandledErrors.slice(file.errors)),
      seconds: file.stop(),
    };
    if (process.env.DAS_TEST_RESULTS) reportToQueue(result);
    else explainSkips(result);
  }

  #count(name, block, otherErrors) {
    const tests = listTests(block);
    const toTitle = (test) => [name, ...listTitles(test).slice(this.#alone ? 0 : 1)].join(' › ');
    const failures = tests
      .filter(({ errors }) => errors.length > 0)
      .map((test) => formatFailure(toTitle(test), formatErrors(test.errors)));
    if (otherErrors.length > 0) failures.push(formatFailure(`${name}, outside its tests`, formatErrors(otherErrors)));
    const toReason = (test) => {
      if (this.#reasons.has(test)) return formatReason([...new Set(this.#reasons.get(test))]);
      return test.reason ?? (this.#state.testNamePattern ? otherTitle : '');
    };
    const passed = tests.filter(({ status, errors }) => status === 'done' && errors.length === 0).length;
    return { passed, failures, skips: tests.filter(({ status }) => status !== 'done').map(toReason) };
  }
}

/** The user's script. A worker loads it once, and calls its functions with the arguments that they expect. */
import { realpathSync } from 'node:fs';
import { resolve as resolvePath } from 'node:path';
import { messages } from './channel.mjs';
import { Files } from './files.mjs';
import { Loader } from './loader.mjs';
import { makeObjects } from './objects.mjs';
import { findOutputDir } from './output-folder.mjs';
import { LockError, LockLost, LockTimeout } from './locks.mjs';
import { checkUnchanged } from './rebuilds.mjs';
import { Fail, Retry } from './retrying.mjs';

/** The names of the functions that a job can define. */
const functionNames = ['split', 'map', 'combine', 'reduce', 'gather', 'main'];

/** Returns an object with all {@link functionNames}. A value is true if the script exports a function under that name. */
export const definedAmong = (names) => Object.fromEntries(functionNames.map((name) => [name, names.has(name)]));

/** The script lacks a function that the part needs. The part would fail on every node, so it is not tried again. */
export class Missing extends Error {}

/** The module `das`, which describes the current job to the script: `import das from 'das'`. */
function makeDas({ params, node, job, context = {} }, state) {
  return {
    params,
    node,
    job,
    context,
    part: null,
    attempt: null,
    isRepeat: false,
    traceparent: null,
    Fail,
    Retry,
    LockError,
    LockTimeout,
    LockLost,
    lock: (name, ...more) => state.findLocks().lock(name, ...more),
    signal: state.signal,
    ...makeObjects(state),
    cancelled: () => state.places?.findActive()?.isCancelled === true || state.cancelled,
    outputDir: () => findOutputDir(state),
    /** Reports progress, so that the attempt is not stopped because of the job's timeout. */
    progress: (share) => {
      if (share !== undefined && !Number.isFinite(share))
        throw new TypeError('das.progress: the share must be a number from 0 to 1');
      state.advance();
      state.ending.promises.noteProgress();
    },
  };
}

/** The members of `das` that differ between the items of several jobs. */
const itemNames = ['job', 'context', 'part', 'attempt', 'isRepeat', 'traceparent', 'signal'];

/** Returns a view of `values` that prefers the values of the current item, if that has a place. `onRead` gets the names of all others. */
function followItems(values, state, onRead) {
  const das = { ...values };
  for (const name of itemNames) {
    const get = () => {
      const item = state.places?.findActive();
      if (item === undefined) onRead(name);
      return (item ?? values)[name];
    };
    Object.defineProperty(das, name, { get, set: (value) => (values[name] = value) });
  }
  return das;
}

export class Script {
  /** True if the script keeps values of `das` in variables of a module, so that items of different jobs must not overlap. */
  isBound = false;
  /** The values of `das` for code that belongs to no item in a place, and for the named exports. */
  #values;
  #hasReadContext = false;
  #state;
  #loader;
  #startUp;
  #functions = new Map();
  /** @throws Error if the loaded modules are newer than the job. */
  #checkVersion = () => {};

  constructor(head, state, sources) {
    this.#state = state;
    this.params = head.params;
    /** Undefined if the items of the job are not files. */
    this.files = head.files === undefined ? undefined : new Files(head.files);
    this.sources = sources;
    this.#values = { ...makeDas(head, state), importModule: (file) => this.#loader.importModule(file) };
    this.das = followItems(this.#values, state, (name) => (this.#hasReadContext ||= name === 'context'));
    // Without `esModuleInterop`, TypeScript compiles a default import to this property.
    Object.defineProperty(this.das, 'default', { value: this.das });
    Object.defineProperty(this.das, 'startUp', { value: (load, options) => this.#start(load, options) });
    state.ending.watch(sources);
    // The TypeScript client names the current job as the parent of the jobs that it submits. As a package, it cannot import `das`.
    Object.defineProperty(globalThis, Symbol.for('das-node.worker'), { value: this.das, configurable: true });
  }

  /**
   * The script of a pool loads the user's module with this function. The load then counts as part of the import, and not of the first item.
   * With `isFatal`, its failure fails the job, like any failed import. Otherwise, it ends only this worker after its first part, because
   * Node.js caches the error of a module.
   */
  #start(load, { isFatal = false } = {}) {
    // The script of a pool has read the context to choose `isFatal`, and does not keep it.
    this.#hasReadContext = false;
    const loading = this.#state.ending.waitForImport(
      Promise.resolve()
        .then(load)
        .then((loaded) => (this.#checkVersion(), loaded)),
    );
    const settled = loading.catch(() => this.#state.ending.begin());
    this.#startUp = isFatal ? loading : settled;
    return loading;
  }

  async load(head, channel) {
    const codeFolder = head.ownEnvironment?.codeFolder ?? head.folder;
    // Node.js identifies a module by its real path.
    const folder = codeFolder === undefined ? process.cwd() : realpathSync(codeFolder);
    const root = head.ownEnvironment === undefined ? folder : undefined;
    const entry = { path: resolvePath(folder, head.filename), text: head.text, root };
    this.sources.open(folder, entry);
    this.#loader = new Loader(
      entry,
      { das: this.das, values: this.#values, onBound: () => this.#bind(channel) },
      channel,
    );
    const codeAt = head.ownEnvironment?.codeAt;
    const folders = [folder, process.cwd()];
    if (codeAt !== undefined) this.#checkVersion = () => checkUnchanged(this.#loader.listLoaded(), folders, codeAt);
    const exported = await this.#state.ending.waitForImport(this.#loader.loadEntry());
    for (const name of functionNames) this.#functions.set(name, found(exported, name));
    await (this.#startUp ?? this.#checkVersion());
    // As in `const { context } = require('das')`.
    if (this.#hasReadContext) this.#bind(channel);
  }

  #bind(channel) {
    if (this.isBound) return;
    this.isBound = true;
    channel.sendJson(messages.bound, {});
    const item = this.#state.places?.findOnlyJob();
    if (item !== undefined) this.begin(item);
  }

  /** The working directory of a pool is read-only, so its files in HOME are meant to be temporary. */
  get isPool() {
    return this.#startUp !== undefined;
  }

  has(name) {
    return this.#functions.get(name) !== undefined;
  }

  /** Sets the properties of the module `das` that describe the current part. */
  begin({ job, context = {}, part, attempt, isRepeat = false, traceparent = null }) {
    if (job !== this.#values.job) replaceContent(this.#values.context, context);
    Object.assign(this.#values, { job, part, attempt, isRepeat, traceparent });
    this.#loader?.updateDasExports();
    if (traceparent === null) delete process.env.TRACEPARENT;
    else process.env.TRACEPARENT = traceparent;
  }

  /** Returns the function with this name. Each call passes `params` as the last argument. @throws Missing. */
  caller(name) {
    const call = this.#functions.get(name);
    if (call === undefined) throw new Missing(`the script exports no function ${name}`);
    const { params } = this;
    if (name === 'combine' || name === 'reduce') return (key, values) => this.follow(call(key, values, params));
    if (name === 'main' || name === 'split') return () => this.follow(call(params));
    if (name === 'gather') return (results) => this.follow(call(results, params));
    return (item) => this.follow(collectIfAsync(call(item, params)));
  }

  /** Replaces a promise by one that also rejects if it can no longer settle after an uncaught error. Returns other values unchanged. */
  follow(value) {
    return isPromise(value) ? this.#state.ending.promises.follow(value) : value;
  }

  /** Waits for the value if it is a promise, and converts a generator to a list. Returns other values unchanged. */
  async settled(value) {
    const given = isPromise(value) ? await value : value;
    return isGenerator(given) ? this.listed(given) : given;
  }

  /** Returns the elements of an iterable as an array, or undefined if the value is not iterable. Also accepts asynchronous iterables. */
  async listed(given) {
    const iterable = isPromise(given) ? await given : given;
    if (Array.isArray(iterable)) return iterable;
    if (typeof iterable === 'object' && iterable?.[Symbol.iterator] !== undefined)
      return this.#state.context.run(Array.from, iterable);
    if (iterable?.[Symbol.asyncIterator] === undefined) return undefined;
    return this.follow(this.#state.context.run(collected, iterable));
  }

  /** Yields the elements of an iterable. Also accepts asynchronous iterables, and does not wait for their clean-up if the caller stops early. */
  async *each(iterable) {
    if (iterable[Symbol.asyncIterator] === undefined) {
      yield* iterable;
      return;
    }
    const iterator = iterable[Symbol.asyncIterator]();
    for (;;) {
      const { done, value } = await iterator.next();
      if (done) return;
      yield value;
    }
  }
}

/** The object stays the same, so a script that has kept a reference to it never sees the values of an earlier job. */
function replaceContent(target, source) {
  for (const key of Object.keys(target)) delete target[key];
  Object.defineProperties(target, Object.getOwnPropertyDescriptors(source));
}

export async function collected(iterable) {
  const list = [];
  for await (const element of iterable) list.push(element);
  return list;
}

/** Starts an asynchronous generator at once. If the caller kept the generator, its promise would stay reachable after an uncaught error. */
const collectIfAsync = (value) => (isGenerator(value) && Symbol.asyncIterator in value ? collected(value) : value);

/** Returns a function of the script: a named export or, if there is no such export, a member of the default export. */
function found(exported, name) {
  for (const owner of [exported, exported?.default, exported?.default?.default]) {
    const value = owner?.[name];
    if (typeof value === 'function') return owner === exported ? value : value.bind(owner);
  }
  return undefined;
}

export const isPromise = (value) => typeof value?.then === 'function';
export const isGenerator = (value) =>
  typeof value?.next === 'function' && (value[Symbol.iterator] ?? value[Symbol.asyncIterator]) !== undefined;
/** Returns whether a result must be awaited, because it is a promise or a generator. This runs for every result, so it must be fast. */
export const mustSettle = (value) =>
  typeof value === 'object' && value !== null && (isPromise(value) || isGenerator(value));

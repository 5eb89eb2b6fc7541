/** The worker's main loop. It waits for a script, and then runs parts with that script until the executor stops the worker. */
import { accessSync } from 'node:fs';
import { setPackageFolder } from './addons.mjs';
import { mapBatches } from './batches.mjs';
import { Channel, Closed, messages } from './channel.mjs';
import { cleanUp } from './clean-up.mjs';
import { SavedContext } from './contexts.mjs';
import { Ending } from './ending.mjs';
import { results } from './encode.mjs';
import { describe, readOnlyFolder } from './failures.mjs';
import { inspectScript } from './inspecting.mjs';
import { LeftFiles, OutputFolder, enterReadOnlyFolder, linkFiles, listBundle } from './output-folder.mjs';
import { Locks } from './locks.mjs';
import { Full, Mapper } from './mapping.mjs';
import { mapAtOnce } from './overlap-items.mjs';
import { Places } from './places.mjs';
import { replacePrints } from './prints.mjs';
import { serveQuestions } from './questions.mjs';
import { Missing, Script } from './script.mjs';
import { Sources } from './sources.mjs';
import { Differs, split } from './splitting.mjs';
import { State } from './state.mjs';
import { gather, mainStep, reduceBucket, stepFailure } from './steps.mjs';
import { ScriptTracing } from './tracing.mjs';

/** Kills the worker and the background processes that the script started, because their results are no longer needed. */
function endGroup() {
  // Each launcher gives the worker its own process group.
  process.kill(0, 'SIGKILL');
  process.reallyExit(70);
}

/** The executor closes the connection of an idle worker that it no longer needs. */
async function runExitHandlers(thrown) {
  if (thrown instanceof Closed) await cleanUp();
  throw thrown;
}

function checkAccess(folder) {
  try {
    accessSync(folder);
  } catch {
    throw new Error(
      `the script user (${process.getuid?.()}) cannot access ${folder}; set DAS_CODE_CACHE and DAS_SCRATCH to folders that every user of this node can access`,
    );
  }
}

class NodeWorker {
  #sources = new Sources();
  #script;
  #leftFiles;
  #left;
  #tracing;
  /** The asynchronous context after the import. */
  #context;
  #watchQuestions;
  #places;

  constructor(channel, state) {
    this.channel = channel;
    this.state = state;
    this.#tracing = new ScriptTracing(state);
    this.#watchQuestions = serveQuestions(state);
  }

  async serve() {
    for (;;) {
      const { kind, payload } = await this.channel.read().catch(runExitHandlers);
      if (kind === messages.inspect)
        this.channel.sendJson(messages.inspected, inspectScript(this.channel, JSON.parse(payload)));
      else if (kind === messages.load)
        this.channel.sendJson(messages.loaded, { failure: await this.#load(JSON.parse(payload)) });
      else if (kind === messages.begin) this.channel.sendJson(messages.ended, await this.#run(JSON.parse(payload)));
      else if (kind === messages.place) this.#places.add(JSON.parse(payload));
      else if (kind === messages.cancel) this.#places.cancel(JSON.parse(payload).id);
      // Other frames are ignored. They contain input for an earlier part, which has already ended.
    }
  }

  async #load(head) {
    this.#watchQuestions();
    try {
      for (const folder of [head.folder, head.files, head.output]) if (folder !== undefined) checkAccess(folder);
      if (head.output !== undefined) this.state.output = new OutputFolder(head.output, head.folder);
      this.state.exitsInShutdown = head.ownEnvironment !== undefined;
      this.state.limitMessages = head.limits?.words;
      results.strict = head.strictJson === true;
      Object.assign(process.env, head.env);
      if (head.umask !== undefined) process.umask(head.umask);
      linkFiles(listBundle(head.folder));
      this.#leftFiles = new LeftFiles();
      setPackageFolder(head.folder);
      this.#script = new Script(head, this.state, this.#sources);
      if (head.ownEnvironment !== undefined) process.chdir(head.ownEnvironment.folder);
      readOnlyFolder.hint = head.filesHint;
      if (head.filesHint !== undefined) enterReadOnlyFolder();
      await this.#script.load(head, this.channel);
      this.#context = new SavedContext();
      const enter = (traceparent, run) => this.#context.run(() => this.#tracing.tracePart(traceparent, run));
      this.#places = new Places(this.channel, this.state, this.#script, enter);
      this.#left = this.#findLeftFile();
      return null;
    } catch (thrown) {
      if (thrown instanceof Closed) throw thrown;
      const failure = describe(thrown, this.#sources);
      return { ...failure, message: `the script cannot be imported: ${failure.message}` };
    }
  }

  async #run(head) {
    this.#places.close();
    this.state.records.size = 0;
    this.state.at(head.from);
    if (head.job !== this.#script.das.job) this.#forgetLeftFiles();
    this.#script.begin(head);
    this.state.locks.begin(head.overlap !== undefined);
    this.state.output?.begin(head);
    const work = () => {
      // This context includes the span of the attempt.
      this.state.context = new SavedContext();
      return head.kind === 'map' ? this.#map(head) : this.#step(head);
    };
    const done = await this.#context.run(() => this.#tracing.tracePart(head.traceparent, work));
    this.state.output?.end();
    if (this.state.output === undefined) this.#left ??= this.#findLeftFile();
    this.state.locks.end();
    this.state.at(head.to);
    return { ...done, ...(this.state.ending.hasGivenUp && { isSpent: true }), left: this.#left };
  }

  /** If the working directory is read-only, the files in HOME are meant to be temporary. */
  #findLeftFile() {
    return this.#script.isPool || readOnlyFolder.hint !== undefined ? undefined : this.#leftFiles.find();
  }

  /** The files of an earlier job do not belong to the next one. */
  #forgetLeftFiles() {
    this.#leftFiles.forget();
    this.#left = undefined;
  }

  async #map(head) {
    let stopFlushing;
    try {
      if (head.batchSize !== undefined) return await mapBatches(this.channel, this.#script, this.state, head);
      if (head.overlap !== undefined) return await mapAtOnce(this.channel, this.#script, this.state, head);
      const mapper = new Mapper(this.channel, this.#script, this.state, head);
      stopFlushing = mapper.flushInBackground();
      if (head.base !== undefined) await mapper.runRange(head.base);
      while (mapper.at < mapper.to) {
        const { kind, payload } = await this.channel.read();
        if (kind === messages.page) await mapper.runBlock(payload.readUInt32LE(0), payload.subarray(4));
        if (kind === messages.inputEnded) break;
      }
      await mapper.flush();
    } catch (thrown) {
      if (thrown instanceof Missing) return { fatal: { message: thrown.message } };
      if (!(thrown instanceof Full)) throw thrown;
    } finally {
      stopFlushing?.();
      this.state.beginEffects = () => {};
    }
    return {};
  }

  async #step(head) {
    const { channel, state } = this;
    const script = this.#script;
    const steps = {
      split: () => split(channel, script, state, head.itemsMax),
      reduce: () => reduceBucket(channel, script, state),
      gather: () => gather(channel, script, head),
      main: () => mainStep(channel, script),
    };
    try {
      // The whole step is followed, because it refers to the generator of the script, and so keeps the promises of that generator reachable.
      return { items: await script.follow(steps[head.kind]()) };
    } catch (thrown) {
      if (thrown instanceof Closed) throw thrown;
      if (thrown instanceof Differs) return { differs: thrown.message };
      return { failure: stepFailure(head.kind, thrown, this.#sources) };
    }
  }
}

/** The entry point. */
export async function start() {
  replacePrints();
  const state = new State();
  process.on('SIGTERM', () => state.cancel());
  const channel = new Channel();
  state.locks = new Locks(channel, () => state.beginEffects());
  state.ending = new Ending(channel);
  channel.sendJson(messages.ready, { pid: process.pid, node: process.versions.node });
  try {
    await new NodeWorker(channel, state).serve();
  } catch (thrown) {
    if (thrown instanceof Closed) endGroup();
    process.stderr.write(`${thrown?.stack ?? thrown}\n`);
    process.reallyExit(70);
  }
}

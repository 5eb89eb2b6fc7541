// An executor that sleeps instead of computing. It uses the state machine and the messages of the real one. The result of an item is the item.
import {
  AttemptLister,
  assignParts,
  attemptFinished,
  commitPart,
  executorHeartbeat,
  jobEnded,
  readItems,
  rollCall,
  stopAttempts,
} from '../../libs/foundation/contracts/dist/index.js';
import * as core from '../../libs/jobs/executor-core/dist/index.js';
import { listen } from '../../libs/foundation/messaging/dist/index.js';
import { createId, sleep } from '../../libs/foundation/platform/dist/index.js';
import { StoreClient } from '../../libs/jobs/store-client/dist/index.js';

/** @typedef {import('@das/contracts').Assignment} Assignment */

const gibibyte = 2 ** 30;
/** The constant fields of a heartbeat. They give it the size of a real one. */
const description = {
  draining: false,
  labels: {},
  limits: { memoryBytes: 4 * gibibyte, processes: 512, fileBytes: gibibyte, scratchBytes: gibibyte },
  workerMemoryBytes: 256 * gibibyte,
  gpus: 0,
  python: '3.11.2',
  rssBytes: 150e6,
  sandbox: /** @type {const} */ ('bwrap'),
  machine: { cpu: 0.5, memoryBytes: gibibyte, memoryAllBytes: 256 * gibibyte, upMs: 0 },
};

const goldenRatio = 0.618_034;

/** Returns the time per item of the node with this index (ms). Uneven nodes have speeds from 80 to 120 %, evenly spread for any number. */
export const getItemMs = (itemMs, index, isUneven) =>
  isUneven ? Math.round(itemMs / (0.8 + 0.4 * ((index * goldenRatio) % 1))) : itemMs;

export class SimulatedExecutor {
  #state;
  #term = 0;
  #cancelHeartbeats = () => undefined;
  /** @type {Map<string, { stop: AbortController, startedAt?: number }>} */
  #runs = new Map();
  #jobs = new Set();
  #lister = new AttemptLister();
  #identity = { id: crypto.randomUUID(), epoch: createId() };
  #reporter;
  #store;

  /**
   * @param {import('@das/messaging').TypedServiceBus} bus
   * @param {import('@das/kernel').Clock} clock
   * @param {{ slots: number, itemMs: number, onCommit: () => void, onAssigned: (term: number) => void, onError: (error: unknown) => void }} options
   */
  constructor(bus, clock, options) {
    this.bus = bus;
    this.clock = clock;
    this.options = options;
    this.#state = core.createExecutor(options.slots, 0);
    this.#store = new StoreClient(bus, clock);
    this.#reporter = new core.AttemptReporter(bus.node, (finished) => bus.publish(attemptFinished, finished));
  }

  /** A slot that waits for its input is not busy. */
  get busySlots() {
    const isBusy = ({ key, state }) => state === 'running' && this.#runs.get(key)?.startedAt !== undefined;
    return [...this.#state.attempts.values()].filter(isBusy).length;
  }

  /** @param {number} delayMs spreads the heartbeats of nodes that start together, as the clocks of real machines do */
  async start(delayMs) {
    await this.bus.handle(assignParts, async ({ leaderRef: { term }, spec, assignments }) => {
      this.#watchJob(spec.job);
      this.options.onAssigned(term);
      return { outcome: this.#handle({ kind: 'assigned', term, assignments }), highestTerm: this.#state.highestTerm };
    });
    await this.bus.handle(stopAttempts, async ({ leaderRef: { term }, attempts }) => {
      const isStale = this.#handle({ kind: 'stopRequested', term, attempts }) === 'staleTerm';
      return { outcome: isStale ? 'staleTerm' : 'stopped', highestTerm: this.#state.highestTerm };
    });
    await this.bus.subscribe(rollCall, ({ term }) => this.#handleTerm(term));
    this.#cancelHeartbeats = this.clock.callAfter(delayMs, () => {
      this.#sendHeartbeat();
      this.#cancelHeartbeats = this.clock.callEvery(core.heartbeatMs, () => this.#sendHeartbeat());
    });
  }

  /** Stops without a message to the cluster, like a machine that loses power. */
  async crash() {
    this.#cancelHeartbeats();
    this.#state = { ...core.createExecutor(this.options.slots, 0), draining: true };
    for (const { stop } of this.#runs.values()) stop.abort();
    await this.bus.close();
  }

  #watchJob(key) {
    if (this.#jobs.has(key)) return;
    this.#jobs.add(key);
    listen(this.bus, jobEnded, (ended) => this.#handle(core.toJobEndedEvent(ended)), { key });
  }

  #handleTerm(term) {
    if (term <= this.#term) return;
    this.#term = term;
    this.#lister.startAgain();
    this.#sendHeartbeat();
  }

  #sendHeartbeat() {
    const { slots, itemMs } = this.options;
    const now = this.clock.monotonic();
    const attempts = [...this.#state.attempts.values()].map((attempt) => {
      const runningMs = Math.round(now - (this.#runs.get(attempt.key)?.startedAt ?? now));
      const items = Math.min(Math.floor(runningMs / itemMs), attempt.assignment.to - attempt.assignment.from);
      const progress = { items, runningMs, itemMs: runningMs % itemMs };
      return core.toNodeAttempt(attempt, progress);
    });
    const own = { node: this.bus.node, ...this.#identity, slots, cores: slots, workers: slots };
    this.bus.publish(executorHeartbeat, { ...description, ...own, ...this.#lister.list(attempts) });
  }

  /** @param {import('@das/executor-core').ExecutorEvent} event */
  #handle(event) {
    const { state, effects, verdict } = core.step(this.#state, event);
    this.#state = state;
    for (const effect of effects) {
      if (effect.kind === 'start') void this.#runAttempt(effect.attempt);
      else if (effect.kind === 'stop') this.#runs.get(effect.attempt.key)?.stop.abort();
      else if (effect.kind === 'repeatReport') this.#reporter.repeat(effect.key);
    }
    return verdict;
  }

  /**
   * Like the real executor, it repeats a request until the store replies.
   * @param {import('@das/executor-core').AttemptEntry} attempt
   */
  async #runAttempt({ key, assignment, slot }) {
    const stop = new AbortController();
    const run = { stop, keys: [key], startedAt: undefined };
    this.#runs.set(key, run);
    try {
      const from = this.clock.monotonic();
      const lines = await this.#readLines(assignment, stop.signal);
      run.startedAt = this.clock.monotonic();
      const fetchMs = Math.round(run.startedAt - from);
      await this.#runItems(assignment, { lines, slot, fetchMs, signal: stop.signal, run });
    } catch (error) {
      if (stop.signal.aborted) return;
      this.options.onError(error);
      for (const attempt of this.#state.attempts.values())
        if (this.#runs.get(attempt.key) === run) this.#return(attempt);
    } finally {
      for (const each of run.keys) this.#runs.delete(each);
    }
  }

  #return({ key, assignment }) {
    this.#reporter.tell(key, assignment, { outcome: 'abandoned', reason: 'a request failed' });
    this.#handle({ kind: 'returned', key });
  }

  /** @param {Assignment & { lines?: string }} assignment */
  async #readLines({ job, generation, from, to, lines }, signal) {
    let text = lines ?? '';
    for (let next = lines === undefined ? from : to; next < to;) {
      const { body, raw } = await this.#store.askUntilReply(readItems, { job, generation, from: next, to }, signal);
      text += Buffer.from(raw).toString();
      next = body.to;
    }
    return text.split('\n');
  }

  /** Like a real worker, it starts no item after the time slice. If the last item blocks the part, the other items are committed first. */
  async #runItems(part, work) {
    const { itemMs } = this.options;
    const { from, to, timeSlice } = part;
    const count = Math.min(to - from, Math.ceil((timeSlice?.runMs ?? Infinity) / itemMs));
    const sleepUntil = async (ms) => {
      await sleep(this.clock, work.run.startedAt + ms - this.clock.monotonic(), work.signal);
      work.signal.throwIfAborted();
    };
    const recallMs = Math.max(timeSlice?.runMs ?? Infinity, (count - 1) * itemMs + core.blockedMs);
    const recalled = core.toRecallOutcome(part, { from: from + count - 1, to: from + count }, []);
    if (recalled !== undefined && recallMs < count * itemMs) {
      await sleepUntil(recallMs);
      const result = await this.#commit(part, core.divideRest(recalled, part, recallMs, timeSlice), work);
      const kept = core.findKeptAttempt(part, result);
      this.#handle({ kind: 'divided', key: core.toAttemptKey(part), kept });
      work.signal.throwIfAborted();
      work.run.startedAt += (count - 1) * itemMs;
      work.run.keys.push(core.toAttemptKey(kept));
      this.#runs.set(core.toAttemptKey(kept), work.run);
      return this.#runItems(kept, { ...work, fetchMs: 0, lines: work.lines.slice(count - 1) });
    }
    await sleepUntil(count * itemMs);
    const outcome = core.toPartOutcome(part, from + count);
    this.#handle({ kind: 'finished', key: core.toAttemptKey(part) });
    await this.#commit(part, timeSlice ? core.divideRest(outcome, part, count * itemMs, timeSlice) : outcome, work);
    this.#handle({ kind: 'committed', key: core.toAttemptKey(part) });
  }

  /** @param {Assignment} assignment */
  async #commit(assignment, outcome, { lines, slot, fetchMs, signal }) {
    const { job, generation, part, attempt, from, mayEndJob } = assignment;
    const items = core.countDoneItems(outcome);
    const busyMs = items * this.options.itemMs;
    const raw = Buffer.from(items === 0 ? '' : `${lines.slice(0, items).join('\n')}\n`);
    const request = {
      attempt: { job, generation, part, attempt },
      node: this.bus.node,
      sandbox: description.sandbox,
      rows: items === 0 ? [] : [{ kind: 'map', bucket: 0, from, to: from + items, seq: 0, bytes: raw.length }],
      ...outcome,
      busyMs,
      timing: { slot, phases: [0, 0, fetchMs, busyMs] },
      mayEndJob,
    };
    const { body: reply } = await this.#store.askUntilReply(commitPart, request, signal, raw);
    const result = { commit: { request, items }, reply };
    this.#reporter.tell(core.toAttemptKey(assignment), assignment, core.toAttemptReport(result));
    if (reply.outcome === 'committed') this.options.onCommit();
    return result;
  }
}

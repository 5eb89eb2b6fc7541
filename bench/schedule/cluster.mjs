// A cluster without faults in virtual time: the real scheduler, the store in memory with its real rules, and the executors of scale.mjs.
import * as contracts from '../../libs/foundation/contracts/dist/index.js';
import { heartbeatMs } from '../../libs/jobs/executor-core/dist/index.js';
import * as scheduling from '../../libs/jobs/scheduler/dist/index.js';
import { createEmptyData } from '../../libs/jobs/store-core/dist/testing/index.js';
import { noBytes, operations } from '../../tools/simulator/dist/cluster/operations.js';
import { SchedulerRunner } from '../../tools/simulator/dist/cluster/scheduler-runner.js';
import { SimulatedExecutor } from '../scale/executor.mjs';
import { FakeClock } from '../../libs/testing/dist/fake-clock.js';
import { Server } from './server.mjs';

/** CPU time of the store for a request (ms). The costs are estimates from the profiles of scale.mjs. */
const storeMs = { read: 0.6, commit: 0.9, save: 0.6, savedAttempt: 0.1 };
/** CPU time of the leader for an event, and for a request that assigns parts (ms). */
const leaderMs = { attemptFinished: 0.3, saved: 0.2, heartbeat: 0.15, assignment: 0.3 };
const leader = /** @type {import('@das/kernel').NodeId} */ ('leader');

function getStoreMs(operation, request) {
  if (operation === 'savePlan') return storeMs.save + storeMs.savedAttempt * request.attempts.length;
  return operation === 'commitPart' ? storeMs.commit : storeMs.read;
}

/** The input is a range of numbers, but the executors read it like uploaded items. */
function readItems(_context, { from, to }) {
  return { reply: { to }, raw: Buffer.from(Array.from({ length: to - from }, (_, n) => `${from + n}\n`).join('')) };
}

export class VirtualCluster {
  clock = new FakeClock(0);
  data = { ...createEmptyData(), term: 1, leader };
  /** @type {SimulatedExecutor[]} */
  executors = [];
  /** @type {import('@das/scheduler').MetricEvent[]} */
  incidents = [];
  /** Receives each commit that the store has accepted. */
  onCommit = (_request) => undefined;
  /** For each node: the handlers of its executor, by their operation. */
  #handlers = new Map();
  #store;
  #leader;
  #runner;

  /**
   * @param {{ slowness: number, delayMs: number, config: object }} options `slowness` multiplies the costs of the leader and the store.
   * `delayMs` is the time of a message to or from a node. `config` changes the settings of the scheduler.
   */
  constructor({ slowness, delayMs, config }) {
    const { clock } = this;
    this.delayMs = delayMs;
    this.#store = new Server(clock, slowness);
    this.#leader = new Server(clock, slowness);
    const settings = { ...scheduling.defaultAssignerConfig, ...config };
    this.scheduler = scheduling.createScheduler(1, leader, settings, Infinity, 0);
    this.#runner = this.#createRunner();
    this.#tellLeader({ kind: 'poll' });
    clock.callEvery(scheduling.pollMs, () => this.#tellLeader({ kind: 'poll' }));
    clock.callEvery(scheduling.tickMs, () => this.#tellLeader({ kind: 'tick', at: clock.monotonic() }));
  }

  /** Starts one executor for each time per item, and waits until the leader knows all of them. */
  async start(slots, itemTimesMs) {
    const ignore = () => undefined;
    const onError = (error) => {
      throw error;
    };
    for (const [index, itemMs] of itemTimesMs.entries()) {
      const options = { slots, itemMs, onCommit: ignore, onAssigned: ignore, onError };
      const executor = new SimulatedExecutor(this.#connect(`node-${index}`), /** @type {any} */ (this.clock), options);
      this.executors.push(executor);
      await executor.start((heartbeatMs * index) / itemTimesMs.length);
    }
    await this.clock.advanceUntil(() => this.scheduler.assigner.nodes.size === itemTimesMs.length);
  }

  /** Creates a job whose input is a range. Returns the job in the store. */
  submit(spec) {
    const { reply } = this.#perform('createJob', { spec, codeText: 'x', items: spec.input.to });
    this.#tellLeader({ kind: 'jobCreated', record: reply.job });
    return this.data.jobs.get(spec.job);
  }

  #perform(operation, request, raw = noBytes) {
    const result = { ...operations, readItems }[operation]({ data: this.data, clock: this.clock }, request, raw);
    if (operation === 'commitPart' && result.reply.outcome === 'committed') this.onCommit(request);
    return result;
  }

  #askStore(operation, request, raw, done) {
    this.#store.serve(getStoreMs(operation, request), () => done(this.#perform(operation, request, raw)));
  }

  #tellLeader(event) {
    this.#leader.serve(leaderMs[event.kind] ?? 0, () => {
      for (const effect of scheduling.stepScheduler(this.scheduler, event, this.clock.monotonic())) {
        if (effect.kind === 'send') this.#leader.serve(leaderMs.assignment, () => this.#assign(effect));
        else if (effect.kind === 'stop') void this.#askNode(contracts.stopAttempts, effect);
        else this.#runner.perform(this.scheduler, effect);
      }
      this.incidents.push(...this.scheduler.assigner.incidents.splice(0));
    });
  }

  /** The simulator's runner performs the requests to the store and the timers. It needs only this part of its surroundings. */
  #createRunner() {
    const ask = (_caller, operation, request, _options, done) => this.#askStore(operation, request, noBytes, done);
    /** @type {any} */
    const cluster = { store: { ask }, say: () => undefined };
    /** @type {any} */
    const process = { readClock: () => this.clock.monotonic(), runAfter: (ms, act) => this.clock.callAfter(ms, act) };
    return new SchedulerRunner(
      cluster,
      process,
      (_, event) => this.#tellLeader(event),
      () => undefined,
    );
  }

  #carry(arrive) {
    this.clock.callAfter(this.delayMs, arrive);
  }

  #askNode(operation, { node, request }) {
    return new Promise((resolve) => this.#carry(() => resolve(this.#handlers.get(node).get(operation)(request))));
  }

  async #assign({ node, request }) {
    const reply = await this.#askNode(contracts.assignParts, { node, request });
    this.#carry(() => this.#tellLeader({ kind: 'sent', node, attempts: request.assignments, reply }));
  }

  /** @returns {any} the part of a bus that an executor uses */
  #connect(node) {
    const handlers = new Map();
    this.#handlers.set(node, handlers);
    const toEvent = (announcement, body) =>
      announcement === contracts.attemptFinished
        ? { kind: 'attemptFinished', finished: body }
        : { kind: 'heartbeat', heartbeat: body };
    return {
      node,
      handle: async (operation, handler) => handlers.set(operation, handler),
      subscribe: async () => () => undefined,
      publish: (announcement, body) => this.#carry(() => this.#tellLeader(toEvent(announcement, body))),
      request: (operation, request, options) =>
        new Promise((resolve) => {
          const name = operation === contracts.readItems ? 'readItems' : 'commitPart';
          const answer = ({ reply, raw }) => this.#carry(() => resolve({ body: reply, raw }));
          this.#carry(() => this.#askStore(name, request, options.raw, answer));
        }),
    };
  }
}

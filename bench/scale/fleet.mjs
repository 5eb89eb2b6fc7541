// The simulated executors of a cluster. Each has its own credential as a worker, and its own connection with TLS.
import { heartbeatMs } from '../../libs/jobs/executor-core/dist/index.js';
import { clock } from './cluster.mjs';
import { SimulatedExecutor, getItemMs } from './executor.mjs';

const errorsShown = 5;

export class Fleet {
  /** @type {SimulatedExecutor[]} */
  executors = [];
  commits = 0;
  errors = 0;
  /** The time of the first assignment of each term (monotonic ms). */
  firstAssignments = new Map();
  #admitted = 0;

  constructor(cluster, { slots, itemMs, isUneven }) {
    this.cluster = cluster;
    this.isUneven = isUneven;
    const onAssigned = (term) => this.firstAssignments.has(term) || this.firstAssignments.set(term, clock.monotonic());
    const onError = (error) => (this.errors += 1) <= errorsShown && console.error(`an attempt was returned: ${error}`);
    this.options = { slots, itemMs, onCommit: () => (this.commits += 1), onAssigned, onError };
    cluster.closers.push(() => this.crash(this.executors.length));
  }

  get slots() {
    return this.executors.length * this.options.slots;
  }

  /** The speed of the cluster if all slots are busy. */
  get itemsPerMs() {
    return this.executors.reduce((sum, { options }) => sum + options.slots / options.itemMs, 0);
  }

  get busySlots() {
    return this.executors.reduce((sum, executor) => sum + executor.busySlots, 0);
  }

  /** Connects new executors, and returns a function that starts all of them at once. */
  async prepare(count) {
    const added = [];
    this.cluster.closers.push(() => Promise.all(added.map((executor) => executor.crash())));
    while (added.length < count) {
      this.cluster.signal.throwIfAborted();
      const credential = await this.cluster.admit(`x-${(this.#admitted += 1)}`, 'worker');
      const options = { ...this.options, itemMs: getItemMs(this.options.itemMs, this.#admitted, this.isUneven) };
      added.push(new SimulatedExecutor(await this.cluster.connect(credential, 'executor'), clock, options));
    }
    return async () => {
      this.executors.push(...added);
      await Promise.all(added.splice(0).map((executor, index) => executor.start((heartbeatMs * index) / count)));
    };
  }

  /** Removes the oldest executors without notice. */
  async crash(count) {
    await Promise.all(this.executors.splice(0, count).map((executor) => executor.crash()));
  }
}

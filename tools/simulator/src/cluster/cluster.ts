import { listAnnouncements } from '@das/store-core';
import { storeOperations } from '@das/store-core/testing';
import { announce } from './announcements.js';
import { Environment } from './environment.js';
import { InvariantViolation } from './invariant-checker.js';
import type { SimulationOptions } from './options.js';
import { SimNode } from './sim-node.js';
import type { Act } from './operations.js';
import { Users } from './users.js';
import type { JobPlan } from '../workload.js';

/**
 * A whole cluster in one process: nodes with all services, one store, one bus and users. It uses virtual time, and the seed determines the
 * whole run.
 */
export class Cluster extends Environment {
  readonly users = new Users(this);
  readonly #nodes = new Map<string, SimNode>();

  constructor(options: SimulationOptions) {
    super(options);
    for (const [no, name] of this.names.entries()) {
      const node = new SimNode(this, name, no, this.rng, (peer) => this.getNode(peer).members);
      this.#nodes.set(name, node);
      this.machines.set(name, node.machine);
      this.bus.join(node.machine);
    }
  }

  get nodes(): readonly SimNode[] {
    return [...this.#nodes.values()];
  }
  getNode(name: string): SimNode {
    const node = this.#nodes.get(name);
    if (node === undefined) throw new RangeError(`no node ${name}`);
    return node;
  }

  requirePlan(job: string): JobPlan {
    return this.users.requirePlan(job);
  }

  /** Runs until the given time. An exception also counts as a violated invariant. */
  runUntil(end: number): void {
    try {
      this.time.advanceTo(end);
    } catch (error) {
      if (error instanceof InvariantViolation) throw error;
      this.checker.fail('nothing throws', (error as Error).stack ?? String(error));
    }
  }

  override onTransaction(act: Act): void {
    super.onTransaction(act);
    const { operation } = storeOperations[act.op];
    for (const announcement of listAnnouncements(operation, act.request, act.reply)) announce(this, announcement);
  }
}

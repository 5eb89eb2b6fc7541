import { isJobEnded } from '@das/contracts';
import type { MemoryJob } from '@das/store-core/testing';
import type { Client } from '../cluster/client.js';
import type { Cluster } from '../cluster/cluster.js';
import type { SimNode } from '../cluster/sim-node.js';
import { listItems } from '../cluster/site/workspace.js';

/** Time for which a node may be idle while items wait (ms). It covers an election and the longest pause of a node that can run parts remotely. */
const idleMsMax = 15_000;

/** Checks that no node stays idle while items of a command wait that it could run. Faults must have stopped. */
export class IdleWatch {
  readonly #since = new Map<SimNode, number>();

  constructor(private readonly cluster: Cluster) {}

  check(): void {
    const { nodes, users, time, checker } = this.cluster;
    for (const node of nodes) {
      const isIdle = node.executor?.state.attempts.size === 0;
      const client = isIdle ? users.clients.find((one) => this.#hasItemFor(one, node)) : undefined;
      const since = this.#since.get(node) ?? time.now;
      if (client === undefined) this.#since.delete(node);
      else if (time.now - since < idleMsMax) this.#since.set(node, since);
      else checker.fail('no slot stays idle while items wait', `${node.name} could run ${client.plan.spec.job}`);
    }
  }

  #hasItemFor({ plan }: Client, { name }: SimNode): boolean {
    const { store, site } = this.cluster;
    const job = store.data.jobs.get(plan.spec.job);
    if (plan.hasEffects !== true || job === undefined || isJobEnded(job.state)) return false;
    const { bound, suspects } = site.openWorkspace(plan);
    const kind = site.findKind(name);
    if (kind === 'unable' || suspects.has(name)) return false;
    return listWaitingItems(job).some((item) => kind === 'local' || !bound.has(item));
  }
}

const listWaitingItems = ({ parts, cut, items }: MemoryJob): number[] =>
  listItems([...[...parts.values()].filter(({ state }) => state === 'pending'), { from: cut, to: items }]);

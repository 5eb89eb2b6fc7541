import { hasRole } from '@das/contracts';
import type { Clock, NodeId } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import { BUS, CLOCK } from '@das/platform';
import { Inject, Injectable } from '@nestjs/common';
import { LRUCache } from 'lru-cache';
import { NodesRepository } from './nodes.repository.js';

/** Time for which the service remembers a role (ms), and the maximum number of remembered roles. */
const remembered = { ms: 10_000, max: 10_000 };

/** Knows which senders are workers. A sender that is not in the table of nodes counts as a worker. */
@Injectable()
export class RolesService {
  readonly #roles = new LRUCache<string, { readonly isWorker: boolean; readonly until: number }>({
    max: remembered.max,
  });

  constructor(
    @Inject(BUS) private readonly bus: Pick<ServiceBus, 'node' | 'role'>,
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly nodes: NodesRepository,
  ) {}

  /** Returns true for the own node, and for every sender in a cluster without an authority, which has no roles. */
  isTrusted(sender: string): boolean {
    return this.bus.role === undefined || sender === this.bus.node;
  }

  /** Returns whether the sender was a worker when its role was last read, however long ago that was. */
  wasWorker(sender: string): boolean {
    return this.#roles.get(sender)?.isWorker === true;
  }

  /** An unknown sender is not remembered, because a node that starts may register a moment later. */
  async isWorker(sender: string): Promise<boolean> {
    if (this.isTrusted(sender)) return false;
    const known = this.#roles.get(sender);
    if (known !== undefined && this.clock.monotonic() < known.until) return known.isWorker;
    const { node } = await this.nodes.findNode({ name: sender as NodeId });
    if (node === undefined) return true;
    const isWorker = !hasRole(node.role, 'control');
    this.#roles.set(sender, { isWorker, until: this.clock.monotonic() + remembered.ms });
    return isWorker;
  }
}

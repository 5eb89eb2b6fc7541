import { Inject, Injectable } from '@nestjs/common';
import { type NodeChoice, clusterStatus, getHostSlots } from '@das/contracts';
import { type ServiceBus, requestPages } from '@das/messaging';
import { BUS } from '@das/platform';
import { NodesService } from '../cluster/nodes.service.js';

/** A submission does not wait longer for the leader, because the slots only set a default and explain an option (ms). */
const leaderWaitMs = 500;

/** Asks the leader how many slots a new job would get. */
@Injectable()
export class OfferedSlotsService {
  constructor(
    @Inject(BUS) private readonly bus: ServiceBus,
    private readonly nodes: NodesService,
  ) {}

  /** Returns the slots that each node offers to the job. The list is empty if the leader does not reply soon. */
  async list(choice: NodeChoice): Promise<{ nodes: { slots: number }[]; awaitsHosts: boolean }> {
    const [pages, { withheld, awaitsHosts }] = await Promise.all([
      requestPages(this.bus, clusterStatus, { timeoutMs: leaderWaitMs }).catch(() => []),
      this.nodes.readReservations(choice),
    ]);
    const offered = pages.flatMap(({ nodes }) => nodes).filter(({ node }) => !withheld.has(node));
    return {
      nodes: offered.map(({ node, slots }) => ({ slots: Math.min(slots, getHostSlots(choice, node)) })),
      awaitsHosts,
    };
  }
}

import { type RequestOf, api } from '@das/contracts';
import { Controller } from '@nestjs/common';
import { Serves } from '../operations/serves.js';
import { Cluster } from './cluster.js';
import { GossipKeyRotation } from './gossip-key-rotation.js';
import { Nodes } from './nodes.js';

/** The nodes and their maintenance, the members of the gossip protocol, and its encryption keys. */
@Controller()
export class ClusterController {
  constructor(
    private readonly cluster: Cluster,
    private readonly nodes: Nodes,
    private readonly rotation: GossipKeyRotation,
  ) {}

  @Serves(api.listNodes)
  listNodes() {
    return this.cluster.readNodes();
  }

  @Serves(api.drainNode)
  drain({ node }: RequestOf<typeof api.drainNode>) {
    return this.nodes.setDrained(node, true);
  }

  @Serves(api.resumeNode)
  resume({ node }: RequestOf<typeof api.resumeNode>) {
    return this.nodes.setDrained(node, false);
  }

  @Serves(api.getNodeLog)
  async getLog({ node }: RequestOf<typeof api.getNodeLog>) {
    return { lines: await this.nodes.readLog(node) };
  }

  @Serves(api.getLeader)
  getLeader() {
    return this.cluster.readLeader();
  }

  @Serves(api.listAlerts)
  listAlerts() {
    return this.cluster.readAlerts();
  }

  @Serves(api.checkCluster)
  check() {
    return this.cluster.runChecks();
  }

  @Serves(api.listMembers)
  listMembers() {
    return this.cluster.readMembersView();
  }

  @Serves(api.listGossipKeys)
  listKeys() {
    return this.rotation.list();
  }

  @Serves(api.changeGossipKeys)
  changeKeys(change: RequestOf<typeof api.changeGossipKeys>) {
    return this.rotation.change(change);
  }
}

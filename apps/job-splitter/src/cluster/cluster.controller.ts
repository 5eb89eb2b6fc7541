import { type RequestOf, type NodeQuery, api, selectNodes } from '@das/contracts';
import { Controller } from '@nestjs/common';
import { type Call, Serves } from '../operations/serves.js';
import { ClusterService } from './cluster.service.js';
import { GossipKeyRotationService } from './gossip-key-rotation.service.js';
import { NodesService } from './nodes.service.js';
import { OwnersService } from '../shared/owners.service.js';

/** The nodes and their maintenance, the members of the gossip protocol, and its encryption keys. */
@Controller()
export class ClusterController {
  constructor(
    private readonly owners: OwnersService,
    private readonly cluster: ClusterService,
    private readonly nodes: NodesService,
    private readonly rotation: GossipKeyRotationService,
  ) {}

  @Serves(api.listNodes)
  async listNodes(query: NodeQuery, { isStream }: Call) {
    return selectNodes((await this.cluster.readNodes()).nodes, { ...query, isStream });
  }

  @Serves(api.drainNode)
  drain({ node }: RequestOf<typeof api.drainNode>, { caller }: Call) {
    return this.nodes.setDrained(node, true, caller);
  }

  @Serves(api.resumeNode)
  resume({ node }: RequestOf<typeof api.resumeNode>, { caller }: Call) {
    return this.nodes.setDrained(node, false, caller);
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
  async listAlerts(_: object, { caller }: Call) {
    const view = await this.cluster.readAlerts();
    return { ...view, alerts: await this.owners.filter(caller, view.alerts) };
  }

  @Serves(api.checkCluster)
  check() {
    return this.cluster.runChecks();
  }

  @Serves(api.getSurvival)
  getSurvival() {
    return this.cluster.readSurvival();
  }

  @Serves(api.listMembers)
  listMembers(query: NodeQuery, { isStream }: Call) {
    return this.cluster.readMembersView({ ...query, isStream });
  }

  @Serves(api.listGossipKeys)
  listKeys() {
    return this.rotation.list();
  }

  @Serves(api.changeGossipKeys)
  async changeKeys(change: RequestOf<typeof api.changeGossipKeys>, { caller }: Call) {
    const reply = await this.rotation.change(change);
    caller.audit({ action: 'gossip-key.change' });
    return reply;
  }
}

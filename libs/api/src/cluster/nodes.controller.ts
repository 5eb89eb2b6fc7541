import { Controller, Get, HttpCode, Param, Post } from '@nestjs/common';
import {
  type DrainedNode,
  type NodeView,
  type ReplyOf,
  type RequestOf,
  nodesDrain,
  nodesList,
  nodesResume,
} from '@das/contracts';
import { HandlesRequest } from '@das/messaging';
import { Cluster } from './cluster.js';
import { Nodes } from './nodes.js';

/** The nodes and their maintenance, over REST and NATS. */
@Controller('v1/nodes')
export class NodesController {
  constructor(
    private readonly cluster: Cluster,
    private readonly nodes: Nodes,
  ) {}

  @Get()
  list(): Promise<{ nodes: NodeView[] }> {
    return this.cluster.readNodes();
  }

  @Post(':node/drain')
  @HttpCode(200)
  drain(@Param('node') node: string): Promise<DrainedNode> {
    return this.nodes.setDrained(node, true);
  }

  @Post(':node/resume')
  @HttpCode(200)
  resume(@Param('node') node: string): Promise<DrainedNode> {
    return this.nodes.setDrained(node, false);
  }

  @HandlesRequest(nodesList)
  listOnBus(): Promise<ReplyOf<typeof nodesList>> {
    return this.cluster.readNodes();
  }

  @HandlesRequest(nodesDrain)
  drainOnBus({ node }: RequestOf<typeof nodesDrain>): Promise<DrainedNode> {
    return this.nodes.setDrained(node, true);
  }

  @HandlesRequest(nodesResume)
  resumeOnBus({ node }: RequestOf<typeof nodesResume>): Promise<DrainedNode> {
    return this.nodes.setDrained(node, false);
  }
}

import {
  type ReplyOf,
  type RequestOf,
  admitNode,
  findNode,
  listNodeRows,
  registerNode,
  removeNode,
  reportNode,
  retireNodes,
} from '@das/contracts';
import { HandlesRequest } from '@das/messaging';
import { Controller } from '@nestjs/common';
import { NodesRepository } from './nodes.repository.js';

/** Handles the requests that register, list and remove nodes. */
@Controller()
export class NodesController {
  constructor(private readonly nodes: NodesRepository) {}

  @HandlesRequest(findNode)
  findNode(request: RequestOf<typeof findNode>): Promise<ReplyOf<typeof findNode>> {
    return this.nodes.findNode(request);
  }

  @HandlesRequest(registerNode)
  registerNode(request: RequestOf<typeof registerNode>): Promise<ReplyOf<typeof registerNode>> {
    return this.nodes.registerNode(request);
  }

  @HandlesRequest(admitNode)
  admitNode(request: RequestOf<typeof admitNode>): Promise<ReplyOf<typeof admitNode>> {
    return this.nodes.admitNode(request);
  }

  @HandlesRequest(removeNode)
  removeNode(request: RequestOf<typeof removeNode>): Promise<ReplyOf<typeof removeNode>> {
    return this.nodes.removeNode(request);
  }

  @HandlesRequest(reportNode)
  reportNode(request: RequestOf<typeof reportNode>): Promise<ReplyOf<typeof reportNode>> {
    return this.nodes.reportNode(request);
  }

  @HandlesRequest(listNodeRows)
  listNodeRows(request: RequestOf<typeof listNodeRows>): Promise<ReplyOf<typeof listNodeRows>> {
    return this.nodes.listNodeRows(request);
  }

  @HandlesRequest(retireNodes)
  retireNodes(request: RequestOf<typeof retireNodes>): Promise<ReplyOf<typeof retireNodes>> {
    return this.nodes.retireNodes(request);
  }
}

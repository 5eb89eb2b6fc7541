import { type NodeView, api, parseValid } from '@das/contracts';
import type { Metadata } from '@grpc/grpc-js';
import { Controller } from '@nestjs/common';
import { z } from 'zod';
import { ClusterService } from '../cluster/cluster.service.js';
import { NodesService } from '../cluster/nodes.service.js';
import { getCaller } from '../shared/caller.js';
import { ServesGrpc } from './status.filter.js';

const workerRef = z.object({ worker: api.drainNode.request.shape.node });

/** The service `Scheduler` of das.proto. A worker is a node, and a deregistered worker is a drained node. */
@Controller()
export class SchedulerController {
  constructor(
    private readonly cluster: ClusterService,
    private readonly nodes: NodesService,
  ) {}

  @ServesGrpc('Scheduler', 'RegisterWorker', api.resumeNode)
  register(request: unknown, metadata: Metadata) {
    return this.setDrained(request, metadata, false);
  }

  @ServesGrpc('Scheduler', 'DeregisterWorker', api.drainNode)
  deregister(request: unknown, metadata: Metadata) {
    return this.setDrained(request, metadata, true);
  }

  @ServesGrpc('Scheduler', 'ListWorkers', api.listNodes)
  async list() {
    return { workers: (await this.cluster.readNodes()).nodes.map(toWorker) };
  }

  private async setDrained(request: unknown, metadata: Metadata, drained: boolean) {
    const { worker } = parseValid(workerRef, request, 'the request');
    // The node has just replied, so it is alive.
    return toWorker({ ...(await this.nodes.setDrained(worker, drained, getCaller(metadata))), state: 'alive' });
  }
}

function toWorker({
  id,
  name,
  state,
  labels,
  drained,
}: Pick<NodeView, 'id' | 'name' | 'state' | 'labels' | 'drained'>) {
  const pairs = Object.entries(labels ?? {}).map(([key, value]) => `${key}=${value}`);
  return { id, name, state, labels: pairs, registered: drained !== true };
}

import { Inject, Injectable } from '@nestjs/common';
import { type NodeView, canGetNodes, checkFolders, isSandboxed } from '@das/contracts';
import { tryOr } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import { BUS } from '@das/platform';
import { ClusterService } from '../../cluster/cluster.service.js';
import type { CheckedSubmission } from '../checked-submission.js';
import { describeLoopbackVariables } from './loopback-variables.js';
import { type Offer, checkNodes, checkPermittedFolders, listRunners, listUsedNewOptions } from './node-checks.js';

const checkFoldersMs = 3_000;

/** Reads the nodes for a submission, and checks that they can run its job. */
@Injectable()
export class NodeOffersService {
  constructor(
    @Inject(BUS) private readonly bus: ServiceBus,
    private readonly cluster: ClusterService,
  ) {}

  /** @throws Fault NODE_NONE_FITS with the reason; a retryable Fault if the job has a new option, and the nodes are unknown. */
  async check(submission: CheckedSubmission): Promise<Offer> {
    const { nodes, offer } = (await this.#checkRecent(submission)) ?? (await this.#checkCurrent(submission));
    if (!isSandboxed(submission)) return offer;
    const { read, write } = submission;
    if ((read ?? write) !== undefined && !canGetNodes(submission, nodes))
      await checkPermittedFolders(listRunners(submission, nodes), async (node) => {
        const { body } = await this.bus.request(checkFolders, { read, write }, { node, timeoutMs: checkFoldersMs });
        return body.refusal;
      });
    const notes = await describeLoopbackVariables(submission, nodes, this.cluster.readNeighbours);
    return { ...offer, notes: [...offer.notes, ...notes] };
  }

  /**
   * A new list of nodes would be a large part of the cost of a small job. So a recent list can accept a job, unless the job chooses its
   * nodes or its folders. Only a new list refuses it.
   */
  async #checkRecent(submission: CheckedSubmission): Promise<Checked | undefined> {
    const { placement, hosts, read, write, shareWorkers } = submission;
    if (shareWorkers !== true && (placement ?? hosts ?? read ?? write) !== undefined) return undefined;
    const { nodes } = (await this.cluster.readRecentNodes().catch(() => undefined)) ?? {};
    return nodes && tryOr(() => ({ nodes, offer: checkNodes(submission, nodes) }), undefined);
  }

  async #checkCurrent(submission: CheckedSubmission): Promise<Checked> {
    const { nodes } = await this.cluster.readNodes().catch((error: unknown) => {
      if (listUsedNewOptions(submission).length > 0) throw error;
      return { nodes: [] };
    });
    return { nodes, offer: checkNodes(submission, nodes) };
  }
}

interface Checked {
  readonly nodes: readonly NodeView[];
  readonly offer: Offer;
}

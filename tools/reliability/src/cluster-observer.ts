import { NodeClient } from '@das/api-client';
import { type JobView, type NodeView, type PartView, api } from '@das/contracts';
import type { Cluster } from '@das/supervisor';

/** Maximum time to wait for the reply of a node (ms). Without this limit, a request to a suspended node would never end. */
const responseMs = 2_000;
const resultsMs = 60_000;
const pageMax = 1_000;

export interface ObservedLeader {
  readonly leader?: string;
  readonly term: number;
}

/** Reads the state of a cluster through REST, from any node that replies. */
export class ClusterObserver {
  constructor(private readonly cluster: Cluster) {}

  async submit(node: string, submission: object): Promise<JobView> {
    return this.#connect(node, resultsMs).call(api.submitJob, {}, { upload: submission });
  }
  readJob(id: string): Promise<JobView> {
    return this.#askAny(async (node) => this.#connect(node).call(api.getJob, { job: id }));
  }
  async readResults(node: string, id: string): Promise<string> {
    return (await this.#connect(node, resultsMs).open(api.getResults, { job: id })).text();
  }
  async readLeader(node: string): Promise<ObservedLeader> {
    return this.#connect(node).call(api.getLeader, {});
  }
  findLeader(): Promise<ObservedLeader> {
    return this.#askAny((node) => this.readLeader(node));
  }
  async readNodes(node: string): Promise<readonly NodeView[]> {
    return (await this.#connect(node).call(api.listNodes, {})).nodes;
  }

  /** Returns all parts of a job with all their attempts. */
  async readParts(id: string): Promise<PartView[]> {
    const all: PartView[] = [];
    for (let after: string | undefined; ;) {
      const request = { job: id, limit: pageMax, after };
      const page = await this.#askAny(async (node) => this.#connect(node).call(api.listParts, request));
      all.push(...page.parts);
      if (page.next === undefined) return all;
      after = page.next;
    }
  }

  /** Sends a request to all running nodes at the same time and returns the first response. @throws AggregateError if no node replies. */
  #askAny<T>(request: (node: string) => Promise<T>): Promise<T> {
    return Promise.any(this.cluster.nodes.filter(({ state }) => state === 'ready').map(({ name }) => request(name)));
  }

  /** Returns a client whose requests fail after `withinMs`. */
  #connect(node: string, withinMs = responseMs): NodeClient {
    const { rest } = this.cluster.getNode(node);
    if (rest === undefined) throw new Error(`${node} has no REST address`);
    const headers = { authorization: `Bearer ${this.cluster.token}` };
    return new NodeClient(rest, headers, (url, init) => fetch(url, { ...init, signal: AbortSignal.timeout(withinMs) }));
  }
}

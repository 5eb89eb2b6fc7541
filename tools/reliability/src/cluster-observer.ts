import type { JobView, NodeView, PartView } from '@das/contracts';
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

  /** Sends a request to a node. @throws Error if the node rejects it or does not reply in time. */
  async ask<T>(node: string, path: string, init: RequestInit = {}, withinMs = responseMs): Promise<T> {
    return (await this.#open(node, path, init, withinMs)).json() as Promise<T>;
  }

  submit(node: string, submission: object): Promise<JobView> {
    const headers = { 'content-type': 'application/json' };
    return this.ask(node, '/v1/jobs', { method: 'POST', headers, body: JSON.stringify(submission) }, resultsMs);
  }
  readJob(id: string): Promise<JobView> {
    return this.#askAny((node) => this.ask<JobView>(node, `/v1/jobs/${id}`));
  }
  readResults(node: string, id: string): Promise<string> {
    return this.#open(node, `/v1/jobs/${id}/results`, {}, resultsMs).then((response) => response.text());
  }
  readLeader(node: string): Promise<ObservedLeader> {
    return this.ask(node, '/v1/leader');
  }
  findLeader(): Promise<ObservedLeader> {
    return this.#askAny((node) => this.readLeader(node));
  }
  async readNodes(node: string): Promise<readonly NodeView[]> {
    return (await this.ask<{ nodes: NodeView[] }>(node, '/v1/nodes')).nodes;
  }

  /** Returns all parts of a job with all their attempts. */
  async readParts(id: string): Promise<PartView[]> {
    const all: PartView[] = [];
    for (let after: string | undefined; ;) {
      const from = after === undefined ? '' : `&after=${encodeURIComponent(after)}`;
      const page = await this.#askAny((node) =>
        this.ask<{ parts: PartView[]; next?: string }>(node, `/v1/jobs/${id}/parts?limit=${pageMax}${from}`),
      );
      all.push(...page.parts);
      if (page.next === undefined) return all;
      after = page.next;
    }
  }

  /** Sends a request to all running nodes at the same time and returns the first response. @throws AggregateError if no node replies. */
  #askAny<T>(request: (node: string) => Promise<T>): Promise<T> {
    return Promise.any(this.cluster.nodes.filter(({ state }) => state === 'ready').map(({ name }) => request(name)));
  }

  async #open(node: string, path: string, init: RequestInit, withinMs: number): Promise<Response> {
    const { rest } = this.cluster.getNode(node);
    if (rest === undefined) throw new Error(`${node} has no REST address`);
    const headers = { ...(init.headers as Record<string, string>), authorization: `Bearer ${this.cluster.token}` };
    const response = await fetch(`${rest}${path}`, { ...init, headers, signal: AbortSignal.timeout(withinMs) });
    if (!response.ok)
      throw new Error(`${node} responded with ${response.status}: ${(await response.text()).slice(0, 500)}`);
    return response;
  }
}

import type { ClusterClient } from '@das/api-client';
import { type HostReport, api, limits } from '@das/contracts';
import pLimit from 'p-limit';

/** Time for the reply of the cluster (ms). */
const replyMs = 10_000;

/** Reports to the leader whether jobs should wait for a host. */
export class HostReporter {
  readonly #enqueue = pLimit(1);

  constructor(
    private readonly client: ClusterClient,
    private readonly node: string,
  ) {}

  /** Sends a report after the earlier ones. Never rejects: without a report, the time limits of the leader apply. */
  async send({ state, reason }: HostReport): Promise<void> {
    const report = { node: this.node, state, reason: reason?.slice(0, limits.messageChars) };
    const call = () => this.client.call(api.reportHost, report, { signal: AbortSignal.timeout(replyMs) });
    await this.#enqueue(call).catch(() => undefined);
  }
}

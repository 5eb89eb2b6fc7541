// @tier release
import {
  assignParts,
  attemptFinished,
  commitPart,
  executorHeartbeat,
  inspectScript,
  nodeAttributes,
  type Assignment,
  type NodeAttempt,
} from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { TypedServiceBus, connectNats, type ServiceBus } from '@das/messaging';
import { SystemClock, createId } from '@das/platform';
import { script, clusterForTests } from '../support/harness.js';

const node = parseNodeId('node-1');
const clock = new SystemClock();
const none = { split: false, map: true, combine: false, reduce: false, gather: false, main: false };

/**
 * Replaces the project's executor. It handles the same messages (libs/foundation/contracts), but runs no scripts: the result of an item is always
 * twice its number.
 */
class FakeExecutor {
  readonly #attempts = new Map<string, NodeAttempt>();
  constructor(private readonly bus: ServiceBus) {}

  async start(): Promise<() => void> {
    await this.bus.handle(inspectScript, async () => ({ functions: none }));
    await this.bus.handle(assignParts, async ({ leaderRef, assignments }) => {
      for (const assignment of assignments) void this.#run(assignment);
      return { outcome: 'accepted' as const, highestTerm: leaderRef.term };
    });
    this.#sendHeartbeat();
    return clock.callEvery(500, () => this.#sendHeartbeat());
  }
  #sendHeartbeat(): void {
    this.bus.publish(nodeAttributes, { slots: 2 });
    this.bus.publish(executorHeartbeat, {
      node,
      epoch: 'stand-in',
      slots: 2,
      draining: false,
      attempts: [...this.#attempts.values()],
      rssBytes: 0,
      workers: 0,
    });
  }
  async #run({ job, generation, part, attempt, from, to }: Assignment): Promise<void> {
    const ref = { job, generation, part, attempt };
    this.#attempts.set(part, { ...ref, phase: 'running', items: 0, runningMs: 0 });
    const raw = Buffer.from(Array.from({ length: to - from }, (_, index) => `${(from + index) * 2}\n`).join(''));
    const rows = [{ kind: 'map' as const, bucket: 0, from, to, seq: 0, bytes: raw.length }];
    const request = { attempt: ref, node, rows, done: [{ from, to }], failures: [], unfinished: [], busyMs: 1 };
    const { body } = await this.bus.request(commitPart, request, { raw });
    this.#attempts.delete(part);
    this.bus.publish(attemptFinished, {
      attempt: ref,
      kind: 'map',
      node,
      outcome: body.outcome,
      items: to - from,
      busyMs: 1,
      children: [],
      failed: [],
    });
  }
}

const services = 'membership,election,job-splitter,results-store,telemetry';
const running = clusterForTests({ nodes: 1, env: { DAS_NODE_SERVICES: services } });

it('a job succeeds with another executor that uses only the contracts', async () => {
  const { natsUrl, token } = running.cluster;
  const bus = await connectNats({ url: natsUrl, token, name: 'stand-in' });
  const executorBus = new TypedServiceBus(bus, { node, service: 'executor' }, clock, createId);
  const stop = await new FakeExecutor(executorBus).start();
  try {
    const job = await running.runJob({ code: script('def map(x):\n    return x\n'), input: { range: [0, 500] } });
    expect(job.state).toBe('succeeded');
    expect(await running.node(1).results(job.id)).toBe(Array.from({ length: 500 }, (_, n) => `${n * 2}\n`).join(''));
  } finally {
    stop();
    await executorBus.close();
    await bus.close();
  }
});

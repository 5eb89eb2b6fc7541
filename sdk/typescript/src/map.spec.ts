import type { HttpInit } from '@das/api-client';
import { FakeClock } from '@das/testing';
import { Connection } from './connection.js';
import { JobError } from './errors.js';
import { mapItems } from './map.js';

const itemsPerJob = 2;

/** A cluster that negates numbers. A job ends in `endState` when it is sealed, or when it gets more than {@link itemsPerJob} items. */
class FakeCluster extends Connection {
  /** The items that each job has stored. */
  readonly jobs: number[][] = [];
  readonly cancelled: string[] = [];
  #results = new TransformStream<Uint8Array, Uint8Array>();

  constructor(private readonly endState: string) {
    super(['http://node'], { discover: false }, new FakeClock());
  }

  override async request(url: string, { body, signal }: HttpInit): Promise<Response> {
    const [job, action] = new URL(url).pathname.split('/').slice(3);
    if (job === undefined) {
      this.#results = new TransformStream();
      return Response.json({ id: `j-${this.jobs.push([])}` });
    }
    if (action === 'results')
      return new Response(this.#results.readable.pipeThrough(new TransformStream(), signal && { signal }));
    if (action === 'items') return this.#run(Number(body));
    if (action === 'seal') this.#send({ end: { state: this.endState } });
    else this.cancelled.push(job);
    return Response.json({});
  }

  #run(value: number): Response {
    const stored = this.jobs.at(-1)!;
    if (stored.length < itemsPerJob) {
      this.#send({ item: stored.push(value) - 1, value: -value }, { cursor: 'next' });
      return Response.json({});
    }
    this.#send({ end: { state: this.endState } });
    const problem = {
      type: 'urn:das-node:error:JOB_CLOSED',
      title: 'Closed',
      status: 409,
      code: 'JOB_CLOSED',
      detail: '',
    };
    return Response.json(problem, { status: 409 });
  }

  #send(...lines: object[]): void {
    const writer = this.#results.writable.getWriter();
    writer.write(Buffer.from(lines.map((line) => `${JSON.stringify(line)}\n`).join(''))).catch(() => undefined);
    writer.releaseLock();
  }
}

describe('map', () => {
  /** With `readAhead: 1`, each request has one item. */
  const negate = (cluster: FakeCluster) => mapItems(cluster, (n: number) => -n, [1, 2, 3, 4, 5], { readAhead: 1 });

  it('runs the items that came too late for a job in the next job, each once', async () => {
    const cluster = new FakeCluster('succeeded');
    const results: unknown[] = [];
    for await (const result of negate(cluster)) results.push(result.status === 'fulfilled' && result.value);
    expect(results).toEqual([-1, -2, -3, -4, -5]);
    expect(cluster.jobs).toEqual([[1, 2], [3, 4], [5]]);
  });

  it.each(['failed', 'cancelled'])('throws after the earlier results if the job ends as %s', async (state) => {
    const results = negate(new FakeCluster(state));
    for (const value of [-1, -2]) expect((await results.next()).value).toMatchObject({ value });
    await expect(results.next()).rejects.toThrow(JobError);
  });

  it('cancels its job if the caller leaves the loop', async () => {
    const cluster = new FakeCluster('succeeded');
    const results = negate(cluster);
    await results.next();
    await results.return();
    expect(cluster.cancelled).toEqual(['j-1']);
  });
});

import { type JobRecord, Fault, type Submission, jobsUploading, limits, submissionSchema } from '@das/contracts';
import { createJobSpec } from '@das/store-core/testing/contract';
import { type JobId, type NodeId, parseNodeId } from '@das/kernel';
import { TypedServiceBus } from '@das/messaging';
import { MemoryHub } from '@das/messaging/testing';
import type { Logger } from '@das/platform';
import { FakeClock } from '@das/testing';
import { StoreClient } from '@das/store-client';
import { apiLimits } from '../../shared/config.js';
import { FakeStore, readInput } from '../../testing/fake-store.js';
import type { Block, InputBlocks } from '../block-builder.js';
import { cutFile } from '../../testing/cut-file.js';
import { JobCreatorService, type NewJob } from '../job-creator.service.js';
import { RunningUploadsService } from './running-uploads.service.js';
import type { CheckedSubmission } from '../checked-submission.js';
import { KeyedBody } from '../idempotency-key.js';
import { LocalStarterService } from '../local-starter.service.js';
import { Upload } from './upload.js';

const codeText = 'def map(item): return item\n';
const block = (no: number, text = `${no}\n`): Block => ({
  no,
  from: no,
  to: no + 1,
  bytes: new TextEncoder().encode(text),
});
const submission = (more: object = {}): Submission => submissionSchema.parse({ code: { text: codeText }, ...more });
const node1 = parseNodeId('node-1');
const node2 = parseNodeId('node-2');

interface TestNode {
  readonly upload: (job: NewJob, blocks: InputBlocks) => Promise<JobRecord>;
  /** Closes the node's connection to the bus, so that the node receives no more replies. */
  readonly die: () => Promise<void>;
}

/** Two API instances with one store, on virtual time. */
describe('submissions with the same key', () => {
  let clock: FakeClock;
  let hub: MemoryHub;
  let store: FakeStore;
  let closing: (() => Promise<void>)[];
  let apis: Record<'a' | 'b', TestNode>;

  beforeEach(async () => {
    clock = new FakeClock();
    closing = [];
    hub = new MemoryHub(clock);
    store = await new FakeStore(createBus(node1, 'results-store')).start();
    apis = { a: await startApi(node1), b: await startApi(node2) };
  });
  afterEach(() => Promise.all(closing.map((close) => close())));

  let ids = 0;
  const createBus = (node: NodeId, service: string): TypedServiceBus => {
    const bus = new TypedServiceBus(hub.connect(), { node, service }, clock, () => `id-${(ids += 1)}`);
    closing.push(() => bus.close());
    return bus;
  };
  async function startApi(node: NodeId): Promise<TestNode> {
    const bus = createBus(node, 'job-splitter');
    const log = { warn: () => undefined } as unknown as Logger;
    const front = new StoreClient(bus, clock, apiLimits.storeTimeoutMs);
    const running = new RunningUploadsService(node, bus);
    await bus.handle(jobsUploading, async ({ job }) => ({ uploading: running.has(job) }));
    const creator = new JobCreatorService(log, front, running, new LocalStarterService(node, bus, log));
    return {
      upload: (job, blocks) =>
        running.runUpload(job.spec.job, () => new Upload(front, clock, creator, job).run(blocks)),
      die: () => bus.close(),
    };
  }

  const createKeyedJob = (contact: NodeId, more: object = {}): NewJob => ({
    spec: createJobSpec({ contact, input: { kind: 'blocks' } }),
    codeText,
    keyed: new KeyedBody('k', submission({ input: { format: 'ndjson' }, ...more }) as CheckedSubmission),
  });
  const wait = (ms: number): Promise<void> => new Promise((resolve) => void clock.callAfter(ms, resolve));
  async function* slowly(blocks: readonly Block[], pauseMs: number): AsyncGenerator<Block[]> {
    for (const one of blocks) {
      yield [one];
      await wait(pauseMs);
    }
  }
  /** Advances the clock until the submission completes, and returns its outcome. */
  async function outcome(asked: Promise<JobRecord>): Promise<{ job?: string; code?: string }> {
    let ended: { job?: string; code?: string } | undefined;
    asked.then(
      ({ spec: { job } }) => (ended = { job }),
      ({ code }: Fault) => (ended = { code }),
    );
    for (let steps = 0; ended === undefined && steps < 2_000; steps += 1) await clock.advanceAsync(100);
    return ended ?? { code: 'NO_END' };
  }
  const four = [0, 1, 2, 3].map((no) => block(no));
  const second = 1_000;
  const minuteMs = 60_000;

  it.each([
    ['one block', [block(0)], [block(0)]],
    ['several blocks', four, four],
    ['the same items in other blocks', four, [block(0, '0\n1\n'), block(1, '2\n3\n')]],
  ])('create one job on two nodes: %s', async (_, first, again) => {
    const job = createKeyedJob(node1);
    expect(await outcome(apis.a.upload(job, [first]))).toEqual({ job: job.spec.job });
    expect(await outcome(apis.b.upload(createKeyedJob(node2), [again]))).toEqual({
      job: job.spec.job,
    });
    expect(store.jobs.size).toBe(1);
    expect(readInput(store.job(job.spec.job))).toBe(first.map(({ no }) => `${no}\n`).join(''));
  });

  it.each([
    ['has other items', {}, [...four.slice(0, 3), block(3, '4\n')]],
    ['has fewer items', {}, four.slice(0, 2)],
    ['has another spec', { retries: 7 }, four],
    ['has another script', { code: { text: `${codeText}#` } }, four],
  ])('are rejected if the second %s', async (_, more, blocks) => {
    await outcome(apis.a.upload(createKeyedJob(node1), [four]));
    const refused = outcome(apis.b.upload(createKeyedJob(node2, more), [blocks]));
    expect(await refused).toEqual({ code: 'IDEMPOTENCY_KEY_REUSED' });
    expect(store.jobs.size).toBe(1);
  });

  it('are rejected while the first one is still being uploaded, even if its upload is slow', async () => {
    const job = createKeyedJob(node1);
    const first = apis.a.upload(job, slowly(four.slice(0, 1), 60 * second));
    await clock.advanceAsync(apiLimits.keyReserveMs);
    for (const blocks of [[four], four.map((one) => [one])])
      expect(await outcome(apis.b.upload(createKeyedJob(node2), blocks))).toEqual({
        code: 'IDEMPOTENCY_KEY_IN_USE',
      });
    expect(await outcome(first)).toEqual({ job: job.spec.job });
    expect(store.jobs.size).toBe(1);
    expect(store.abandoned.filter((id) => id === job.spec.job)).toEqual([]);
  });

  it.each([
    ['with no block for a long time', 100, 20],
    ['with one block for a long time', limits.blockBytes + 100, 20],
  ])('keep their job during a slow upload %s', async (_, firstBytes, lines) => {
    const touched = new Map<JobId, number>();
    store.onTouched = (id) => void touched.set(id, clock.monotonic());
    // Deletes idle uploads once a minute, as the real store does.
    clock.callEvery(minuteMs, () => {
      for (const id of store.jobs.keys())
        if (clock.monotonic() - (touched.get(id) ?? 0) > limits.uploadIdleMs) store.jobs.delete(id);
    });
    const text = [`"${'x'.repeat(firstBytes)}"\n`, ...Array.from({ length: lines }, (__, no) => `${no}\n`)];
    async function* producer(): AsyncGenerator<Uint8Array> {
      for (const line of text) {
        yield new TextEncoder().encode(line);
        await wait(minuteMs);
      }
    }
    const job = createKeyedJob(node1);
    let ended: unknown;
    apis.a.upload(job, cutFile(producer())).then(
      ({ state }) => (ended = state),
      (error: unknown) => (ended = error),
    );
    for (let steps = 0; ended === undefined && steps < 2 * lines; steps += 1) await clock.advanceAsync(minuteMs);
    expect(ended).toBe('running');
    expect(readInput(store.job(job.spec.job))).toEqual(text.join(''));
  });

  it('are rejected before the second upload is complete', async () => {
    const first = apis.a.upload(createKeyedJob(node1), slowly(four, 60 * second));
    await clock.advanceAsync(2 * apiLimits.keyReserveMs);
    const from = clock.monotonic();
    const later = apis.b.upload(createKeyedJob(node2), slowly(four, second));
    expect(await outcome(later)).toEqual({ code: 'IDEMPOTENCY_KEY_IN_USE' });
    expect(clock.monotonic() - from).toBeLessThan(3 * second);
    await outcome(first);
  });

  it('are accepted again after the first upload was interrupted', async () => {
    async function* breaks(): AsyncGenerator<Block[]> {
      yield [block(0)];
      await wait(second);
      throw new Fault('REQUEST_INVALID', 'the connection was closed');
    }
    expect(await outcome(apis.a.upload(createKeyedJob(node1), breaks()))).toEqual({
      code: 'REQUEST_INVALID',
    });
    const job = createKeyedJob(node2);
    expect(await outcome(apis.b.upload(job, [four]))).toEqual({ job: job.spec.job });
    expect([...store.jobs.keys()]).toEqual([job.spec.job]);
  });

  it('are accepted again after the node of the first upload failed', async () => {
    const lost = createKeyedJob(node1);
    const first = apis.a.upload(lost, slowly(four, 60 * second));
    first.catch(() => undefined);
    await clock.advanceAsync(2 * apiLimits.keyReserveMs);
    await apis.a.die();
    const job = createKeyedJob(node2);
    expect(await outcome(apis.b.upload(job, [four]))).toEqual({ job: job.spec.job });
    expect([...store.jobs.keys()]).toEqual([job.spec.job]);
    expect(store.abandoned[0]).toEqual(lost.spec.job);
  });

  it('create one job if the reply to the first was lost', async () => {
    const job = createKeyedJob(node1);
    store.onSealed = () => {
      store.onSealed = () => undefined;
      store.answersLost = true;
      void apis.a.die();
    };
    const first = apis.a.upload(job, [four]);
    first.catch(() => undefined);
    await clock.advanceAsync(second);
    store.answersLost = false;
    expect(await outcome(apis.b.upload(createKeyedJob(node2), [four]))).toEqual({
      job: job.spec.job,
    });
    expect(store.jobs.size).toBe(1);
  });
});

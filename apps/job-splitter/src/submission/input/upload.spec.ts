import { type ErrorCode, Fault, type JobRecord, type JobState, limits } from '@das/contracts';
import { createJobSpec } from '@das/store-core/testing/contract';
import { parseNodeId } from '@das/kernel';
import { TypedServiceBus } from '@das/messaging';
import { MemoryHub } from '@das/messaging/testing';
import type { Logger } from '@das/platform';
import type { MemoryJob } from '@das/store-core/testing';
import { FakeClock } from '@das/testing';
import { StoreClient } from '@das/store-client';
import { apiLimits } from '../../shared/config.js';
import { FakeStore, readInput } from '../../testing/fake-store.js';
import type { Block, InputBlocks } from '../block-builder.js';
import { cutFile } from '../../testing/cut-file.js';
import { JobCreatorService, type NewJob } from '../job-creator.service.js';
import { RunningUploadsService } from './running-uploads.service.js';
import { LocalStarterService } from '../local-starter.service.js';
import { Upload } from './upload.js';

const minuteMs = 60_000;
const codeText = 'def map(item): return item\n';
const rangeJob = () => ({ spec: createJobSpec(), codeText });
const uploadJob = () => ({ spec: createJobSpec({ input: { kind: 'blocks' } }), codeText });
const block = (no: number): Block => ({ no, from: no, to: no + 1, bytes: new TextEncoder().encode(`${no}\n`) });

/** Tests the timeouts of the API and of the store on virtual time. */
describe('storing new jobs', () => {
  let clock: FakeClock;
  let store: FakeStore;
  let creator: JobCreatorService;
  let upload: (job: NewJob, blocks: InputBlocks) => Promise<JobRecord>;
  let close: () => Promise<unknown>;
  let closeStore: () => Promise<unknown>;

  beforeEach(async () => {
    clock = new FakeClock();
    const hub = new MemoryHub(clock);
    let ids = 0;
    const createBus = (service: string) =>
      new TypedServiceBus(hub.connect(), { node: parseNodeId('node-1'), service }, clock, () => `id-${(ids += 1)}`);
    const bus = createBus('job-splitter');
    const theirs = createBus('results-store');
    store = await new FakeStore(theirs).start();
    const log = { warn: () => undefined } as unknown as Logger;
    const front = new StoreClient(bus, clock, apiLimits.storeTimeoutMs);
    const running = new RunningUploadsService(bus.node, bus);
    creator = new JobCreatorService(log, front, running, new LocalStarterService(bus.node, bus, log));
    upload = (job, blocks) => new Upload(front, clock, creator, job).run(blocks);
    closeStore = () => theirs.close();
    close = () => Promise.all([bus.close(), theirs.close()]);
  });
  afterEach(() => close());

  const unavailable = (code: ErrorCode = 'STORE_UNAVAILABLE') => new Fault(code, 'no connection to Postgres');
  const wait = (ms: number): Promise<void> => new Promise((resolve) => void clock.callAfter(ms, resolve));
  /** Makes the store unavailable for `ms`. */
  const interruptStore = (ms: number): void => {
    store.fault = unavailable();
    clock.callAfter(ms, () => (store.fault = undefined));
  };

  /** Advances the clock until the submission completes, and returns its outcome and duration. */
  async function outcome(submitted: Promise<JobRecord>): Promise<{ state?: string; code?: string; ms: number }> {
    const from = clock.monotonic();
    let ended: { state?: string; code?: string; message?: string; ms: number } | undefined;
    const at = () => clock.monotonic() - from;
    submitted.then(
      ({ state }) => (ended = { state, ms: at() }),
      ({ code, message }: Fault) => (ended = { code, message, ms: at() }),
    );
    for (let steps = 0; ended === undefined && steps < 20_000; steps += 1) await clock.advanceAsync(100);
    return ended ?? { code: 'NO_END', ms: at() };
  }

  async function* blocks(pauseMs = 0): AsyncGenerator<Block[]> {
    for (let no = 0; no < 4; no += 1) {
      if (no === 3) await wait(pauseMs);
      yield [block(no)];
    }
  }
  const fullLine = JSON.stringify('y'.repeat(limits.blockBytes - 3));
  /** Yields two items that fill a block each, then an item that arrives byte by byte. */
  async function* drip(bytes: number, everyMs: number): AsyncGenerator<Uint8Array> {
    const encoder = new TextEncoder();
    yield encoder.encode(`${fullLine}\n${fullLine}\n`);
    for (const letter of `"${'x'.repeat(bytes - 2)}"`) {
      await wait(everyMs);
      yield encoder.encode(letter);
    }
  }
  const readJobInput = (record: { spec: { job: string } }): string => readInput(store.job(record.spec.job));

  it.each([
    ['a range', rangeJob, (job: ReturnType<typeof rangeJob>) => creator.create(job, { items: 10 })],
    ['one block', uploadJob, (job: ReturnType<typeof uploadJob>) => upload(job, [[block(0)]])],
    ['an upload', uploadJob, (job: ReturnType<typeof uploadJob>) => upload(job, blocks())],
  ])('accepts %s although the reply was lost and the store was unavailable afterwards', async (_, of, send) => {
    store.onSealed = () => {
      store.onSealed = () => undefined;
      store.answersLost = true;
      clock.callAfter(5_000, () => (store.answersLost = false));
      interruptStore(5_000);
    };
    const job = of();
    expect(await outcome(send(job))).toMatchObject({ state: 'running' });
    expect({ jobs: store.jobs.size, abandoned: store.abandoned }).toEqual({ jobs: 1, abandoned: [] });
  });

  it('does not accept a job that can be read, but whose creation the store never confirms', async () => {
    store.answersLost = true;
    expect(await outcome(creator.create(rangeJob(), { items: 10 }))).toMatchObject({ code: 'STORE_UNAVAILABLE' });
    expect(store.jobs.size).toBe(1);
  });

  describe('an upload whose job ended before the API repeated the request to seal it', () => {
    const uploadUntil = (ended: JobState, of: (job: MemoryJob) => void) => {
      store.onSealed = (job) => {
        of(job);
        store.answersLost = true;
        interruptStore(5_000);
        clock.callAfter(4_000, () => {
          store.answersLost = false;
          store.end(job, ended, { silently: true });
        });
      };
      return outcome(upload(uploadJob(), blocks()));
    };

    it.each(['succeeded', 'failed'] as const)('was accepted if the job %s', async (state) => {
      expect(await uploadUntil(state, () => undefined)).toMatchObject({ state });
      expect(store.abandoned).toEqual([]);
    });

    it.each([true, false])('was not accepted if the job was cancelled (all its items stored: %s)', async (sealed) => {
      const of = (job: MemoryJob) => void Object.assign(job, { sealed, state: sealed ? 'running' : 'submitted' });
      expect(await uploadUntil('cancelled', of)).toMatchObject({ code: 'JOB_ENDED' });
    });
  });

  it('continues an upload after an outage of the store, and stores each block once and in order', async () => {
    let appended = 0;
    store.onAppended = () => {
      appended += 1;
      if (appended === 2) interruptStore(30_000);
    };
    const job = uploadJob();
    expect(await outcome(upload(job, blocks()))).toMatchObject({ state: 'running' });
    expect(readJobInput(job)).toBe('0\n1\n2\n3\n');
  });

  it('abandons a submission if the store is unavailable for longer than a restart takes', async () => {
    store.fault = unavailable();
    const { code, ms } = await outcome(creator.create(rangeJob(), { items: 10 }));
    expect(code).toBe('STORE_UNAVAILABLE');
    expect(ms).toBeGreaterThanOrEqual(apiLimits.storeTimeoutMs);
    expect(ms).toBeLessThan(apiLimits.storeTimeoutMs + 1_000);
  });

  it('abandons a submission if no store replies for longer than a restart takes', async () => {
    await closeStore();
    const { code, ms } = await outcome(creator.create(rangeJob(), { items: 10 }));
    expect(['SERVICE_UNAVAILABLE', 'REQUEST_TIMEOUT']).toContain(code);
    expect(ms).toBeLessThan(apiLimits.storeTimeoutMs + 1_000);
  });

  it('abandons an upload and its job only if the store is unavailable for a minute', async () => {
    store.onAppended = () => (store.fault = unavailable());
    const { code, ms } = await outcome(upload(uploadJob(), blocks()));
    expect(code).toBe('STORE_UNAVAILABLE');
    expect(ms).toBeGreaterThanOrEqual(apiLimits.storeAwayMaxMs);
    expect(ms).toBeLessThan(apiLimits.storeAwayMaxMs + 1_000);
    expect(store.abandoned).toHaveLength(1);
  });

  it('does not retry after a permanent error', async () => {
    store.fault = unavailable('REQUEST_INVALID');
    expect(await outcome(creator.create(rangeJob(), { items: 10 }))).toMatchObject({ code: 'REQUEST_INVALID', ms: 0 });
    expect(store.gets).toBe(0);
  });

  describe('an upload that pauses', () => {
    /** Deletes idle uploads once a minute, as the store does. */
    beforeEach(() => {
      let touched = 0;
      store.onAppended = () => (touched = clock.monotonic());
      clock.callEvery(minuteMs, () => {
        if (clock.monotonic() - touched > limits.uploadIdleMs) store.jobs.clear();
      });
    });

    it('continues if it paused for less than ten minutes', async () => {
      const job = uploadJob();
      const { state, ms } = await outcome(upload(job, blocks(9 * minuteMs)));
      expect(state).toBe('running');
      expect(readJobInput(job)).toBe('0\n1\n2\n3\n');
      expect(ms).toBeGreaterThanOrEqual(9 * minuteMs);
    });

    it('continues if it is only slow, and the API reports it to the store once a minute', async () => {
      let appended = 0;
      const { onAppended } = store;
      store.onAppended = () => {
        appended += 1;
        onAppended();
      };
      const job = uploadJob();
      const submitted = upload(job, cutFile(drip(60, minuteMs / 2)));
      expect(await outcome(submitted)).toMatchObject({ state: 'running', ms: 30 * minuteMs });
      expect(readJobInput(job)).toBe(`${fullLine}\n${fullLine}\n"${'x'.repeat(58)}"\n`);
      expect(appended).toBe(3 + 30);
    });

    it('fails after a longer pause, because its job was deleted', async () => {
      expect(await outcome(upload(uploadJob(), blocks(12 * minuteMs)))).toMatchObject({
        code: 'JOB_ENDED',
        message: 'the upload paused for more than 10 minutes, so its job was deleted',
      });
    });
  });
});

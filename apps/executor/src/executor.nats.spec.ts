// @tier ci
import { readFileSync } from 'node:fs';
import { chmod, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import {
  type Assignment,
  type AttemptFinished,
  type AbandonedAttempt,
  type CommittedAttempt,
  type ExecutorHeartbeat,
  Fault,
  type JobSpec,
  type PartKind,
  assignParts,
  attemptFinished,
  stopAttempts,
  executorHeartbeat,
  inspectScript,
  jobEnded,
  jobDefaults,
  nodeAttributes,
} from '@das/contracts';
import { blockedMs } from '@das/executor-core';
import { type JobId, parseJobId, parseNodeId } from '@das/kernel';
import { type TypedServiceBus } from '@das/messaging';
import { type RunningService } from '@das/platform';
import { isRunning, natsServer } from '@das/testing';
import { needs } from '@das/testing/run';
import { createAssignment, node } from './testing/fixtures.js';
import { connectFake, startExecutor } from './testing/test-executor.js';
import { EventRecorder } from './testing/event-recorder.js';
import { type RecordedCommit, FakeStore } from './testing/fake-store.js';

const identity = 'def map(item): return item\n';

/** Runs only the executor, with a real NATS server. The leader and the store are fakes. */
describe('the executor over NATS', () => {
  needs('python', 'bubblewrap');
  const nats = natsServer();
  const store = new FakeStore();
  const { events } = store;
  const finished = new EventRecorder<AttemptFinished>();
  const heartbeats = new EventRecorder<ExecutorHeartbeat>();
  const attributes = new EventRecorder<number | undefined>();
  let home: string;
  /** A directory that the scripts of these tests may read. */
  let gates: string;
  let running: RunningService;
  let leader: TypedServiceBus;
  let storeBus: TypedServiceBus;
  let neighbour: TypedServiceBus;
  let jobs = 0;
  let currentLeader = 1;

  const start = (): Promise<RunningService> => startExecutor(nats(), { DAS_HOME: home, DAS_SCRIPT_READ_PATHS: gates });

  beforeAll(async () => {
    gates = createTestFolder();
    await chmod(gates, 0o755);
    home = createTestFolder();
    storeBus = await connectFake(nats(), 'results-store');
    await store.open(storeBus);
    leader = await connectFake(nats(), 'leader');
    await leader.subscribe(attemptFinished, (body) => finished.add(body));
    await leader.subscribe(executorHeartbeat, (body) => heartbeats.add(body));
    neighbour = await connectFake(nats(), 'membership', node);
    await neighbour.subscribe(nodeAttributes, ({ slots }) => attributes.add(slots));
    running = await start();
  });
  afterAll(async () => {
    await running.close();
    await leader.close();
    await storeBus.close();
    await neighbour.close();
  });
  afterEach(() => {
    Object.assign(store, { away: false, outcome: 'committed', takesFatal: true, blockOutcome: 'stored', stored: [] });
    const nothing = async (): Promise<void> => undefined;
    Object.assign(store, { beforeCommit: nothing, beforeTerm: nothing });
    store.faults.clear();
  });

  interface Asked {
    readonly kind?: PartKind;
    readonly from?: number;
    readonly to?: number;
    readonly functions?: readonly string[];
    readonly options?: Partial<JobSpec['options']>;
    readonly params?: Record<string, unknown>;
    readonly input?: JobSpec['input'];
    readonly term?: number;
    readonly generation?: number;
    readonly job?: JobId;
  }
  function createSpec(text: string, asked: Asked): JobSpec {
    const has = (name: string): boolean => (asked.functions ?? ['map']).includes(name);
    return {
      job: asked.job ?? parseJobId(`job-${(jobs += 1)}`),
      name: 'test',
      language: 'python',
      filename: 'job.py',
      code: store.code(text),
      contact: node,
      functions: {
        split: has('split'),
        map: has('map'),
        combine: has('combine'),
        reduce: has('reduce'),
        gather: has('gather'),
        main: has('main'),
      },
      input: asked.input ?? { kind: 'range', from: 0, to: 1_000_000 },
      params: asked.params ?? {},
      options: { ...jobDefaults, ...asked.options },
      traceparent: '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01',
    };
  }
  const toAssignment = (spec: JobSpec, { kind, from, to, generation = 1 }: Asked): Assignment =>
    createAssignment({ job: spec.job, generation, kind, from, to });
  async function send(spec: JobSpec, assignments: Assignment[], term = currentLeader): Promise<string> {
    const leaderRef = { term, leader: parseNodeId('stand-in'), writeSeq: 1 };
    return (await leader.request(assignParts, { leaderRef, spec, assignments }, { node })).body.outcome;
  }
  const waitForCommit = (job: string, part?: string): Promise<RecordedCommit> =>
    store.commits.first(({ attempt }) => attempt.job === job && (part === undefined || attempt.part === part));
  /** The tests check the outcome themselves. */
  const waitForEnd = (job: string) =>
    finished.first(({ attempt }) => attempt.job === job) as Promise<
      AttemptFinished & Partial<Omit<CommittedAttempt, 'outcome'> & Omit<AbandonedAttempt, 'outcome'>>
    >;

  /** Assigns one part of a new job. */
  async function assign(text: string, asked: Asked = {}): Promise<JobSpec> {
    const spec = createSpec(text, asked);
    expect(await send(spec, [toAssignment(spec, asked)], asked.term)).toBe('accepted');
    return spec;
  }
  /** Runs one part and returns its commit. */
  const run = async (text: string, asked: Asked = {}): Promise<RecordedCommit> =>
    waitForCommit((await assign(text, asked)).job);
  const getOutput = (commit: RecordedCommit): string => commit.output.map(({ text }) => text).join('');

  describe('a map part', () => {
    it('commits the results of stored items, page by page, and reports to the leader', async () => {
      const job = parseJobId('stored-items');
      const lines = Array.from({ length: 2_500 }, (_, n) => `{"n":${n},"ü":"ä"}`);
      store.items(job, lines);
      const commit = await run(identity, { job, input: { kind: 'blocks' }, from: 100, to: 2_500 });
      expect(getOutput(commit)).toBe(`${lines.slice(100).join('\n')}\n`);
      expect(commit).toMatchObject({
        node,
        sandbox: expect.stringMatching(/^(bwrap|landlock)$/),
        done: [{ from: 100, to: 2_500 }],
        failures: [],
        unfinished: [],
      });
      expect(commit.rows).toMatchObject([{ kind: 'map', bucket: 0, from: 100, to: 2_500, seq: 0 }]);
      expect(await waitForEnd(job)).toMatchObject({ outcome: 'committed', kind: 'map', node, items: 2_400 });
    });

    it('processes integers without reading items', async () => {
      const commit = await run(identity, { input: { kind: 'range', from: 50, to: 60 }, from: 3, to: 6 });
      expect(getOutput(commit)).toBe('53\n54\n55\n');
    });

    it('stages output that is too large for a commit, in rows of whole items', async () => {
      const commit = await run('def map(item): return "x" * 1000\n', { to: 3_000 });
      expect(getOutput(commit)).toBe(`"${'x'.repeat(1000)}"\n`.repeat(3_000));
      expect(commit.output.length).toBeGreaterThan(commit.rows.length);
      let at = 0;
      for (const row of commit.output) {
        expect({ from: row.from, textLength: row.text.length }).toEqual({
          from: at,
          textLength: (row.to - row.from) * 1_003,
        });
        at = row.to;
      }
    });

    it('sends its run ID, so that the store ignores rows of other runs of the attempt', async () => {
      const large = createSpec('def map(item): return "x" * 1000\n', {});
      const lives: Array<string | undefined> = [];
      for (const attempt of [1, 2]) {
        await send(large, [{ ...toAssignment(large, { to: 3_000 }), attempt }]);
        const { runId, output } = await store.commits.first(
          ({ attempt: of }) => of.job === large.job && of.attempt === attempt,
        );
        const staged = store.stages.seen.filter(({ attempt: of }) => of.job === large.job && of.attempt === attempt);
        expect(output.reduce((sum, { from, to }) => sum + to - from, 0)).toBe(3_000);
        expect(new Set(staged.map((stage) => stage.runId))).toEqual(new Set([runId]));
        lives.push(runId);
      }
      expect(lives.length).toBe(2);
      expect(lives.every((life) => life !== undefined && life.length > 8)).toBe(true);
      expect(lives[0]).not.toBe(lives[1]);
    });

    it('divides a large result into several rows', async () => {
      const commit = await run('def map(item): return "x" * 3_000_000\n', { from: 4 });
      expect(commit.output.map(({ from, to, seq }) => [from, to, seq])).toEqual([
        [4, 5, 0],
        [4, 5, 1],
        [4, 5, 2],
      ]);
      expect(getOutput(commit)).toBe(`"${'x'.repeat(3_000_000)}"\n`);
    });

    it('commits pairs by bucket if the script has a reduce function', async () => {
      const text = 'def map(item):\n    for i in range(item): yield str(i), 1\ndef reduce(k, v): return sum(v)\n';
      const commit = await run(text, { functions: ['map', 'reduce'], to: 4, options: { buckets: 3 } });
      expect(
        commit.output.every(({ kind, bucket, from, to }) => kind === 'shuffle' && bucket < 3 && from === 0 && to === 4),
      ).toBe(true);
      expect(getOutput(commit).split('\n').filter(Boolean).sort()).toEqual([
        '["0",1]',
        '["0",1]',
        '["0",1]',
        '["1",1]',
        '["1",1]',
        '["2",1]',
      ]);
    });
  });

  describe('a part that an item blocks after its time slice', () => {
    /** Assigns the items 0 to 99, and waits for the first commit. In all scripts, item 1 ends only after `open`. */
    async function block(code: (gate: string) => string, more: Partial<JobSpec> = {}, options = {}) {
      const gate = join(gates, `recall-${jobs}`);
      const spec = { ...createSpec(code(gate), { options }), ...more };
      await send(spec, [createAssignment({ job: spec.job, to: 100, timeSlice: { runMs: 1_000, partMs: 1_000 } })]);
      return { job: spec.job, open: () => writeFile(gate, ''), first: await waitForCommit(spec.job) };
    }
    const python = (gate: string): string =>
      `import os, time\ndef map(n):\n    while n == 1 and not os.path.exists('${gate}'): time.sleep(0.01)\n    return n\n`;
    const javascript = (gate: string): string => `import { existsSync } from 'node:fs';
      export async function map(n) {
        while (n === 1 && !existsSync('${gate}')) await new Promise((wake) => setTimeout(wake, 10));
        return n;
      }`;
    const shell = (gate: string): string => `while [ {} = 1 -a ! -e ${gate} ]; do sleep 0.05; done; echo {}`;
    const command = { run: 'shell', words: [], perItem: true, items: 'text', results: 'json' } as const;

    it.each([
      ['Python', python, {}, {}, 2],
      ['JavaScript', javascript, { language: 'javascript', filename: 'job.mjs' }, {}, 2],
      ['a command', shell, { language: 'command', command }, {}, 2],
      ['several items per slot', python, {}, { itemsPerSlot: 2 }, 17],
    ] as const)('is divided, and the item continues: %s', async (_, code, more, options, to) => {
      let blocked = await block(code, more, options);
      // On a busy machine, the slice can end before the worker has started the expected items.
      for (; blocked.first.kept?.to !== to; blocked = await block(code, more, options)) await blocked.open();
      const { job, open, first } = blocked;
      expect(first).toMatchObject({ done: [{ from: 0, to: 1 }], kept: { from: 1, to } });
      expect(getOutput(first)).toBe('0\n');
      expect(first.unfinished[0]?.from).toEqual(to);
      expect(first.unfinished.at(-1)?.to).toBe(100);
      const part = `map:1-${to}`;
      expect((await waitForEnd(job)).children).toMatchObject([{ part }]);
      await heartbeats.first(({ attempts }) => attempts.some((one) => one.job === job && one.part === part));
      await open();
      const second = await waitForCommit(job, part);
      expect(second).toMatchObject({ done: [{ from: 1, to }], unfinished: [] });
      expect(getOutput(second)).toBe(Array.from({ length: to - 1 }, (_, i) => `${i + 1}\n`).join(''));
      // The time for which item 1 has blocked the part belongs to its own attempt.
      expect(second.timing?.phases[3]).toBeGreaterThanOrEqual(blockedMs);
    });

    it('leaves all durations to the first item if that item blocks it', async () => {
      const { job, open, first } = await block((gate) => python(gate).replace('n == 1', 'n == 0'));
      expect({ kept: first.kept, timing: first.timing }).toEqual({ kept: { from: 0, to: 1 }, timing: undefined });
      await open();
      const [, startMs] = (await waitForCommit(job, 'map:0-1')).timing?.phases ?? [];
      expect(startMs).toBeGreaterThan(0);
    });
  });

  describe('a lock', () => {
    const locking = 'import das\ndef map(item):\n    with das.lock("stock") as lock: return lock.fence\n';
    const holder = (job: string) => ({ kind: 'attempt', job, generation: 1, part: 'map:0-1', attempt: 1, node });

    it('can be awaited for longer than the timeout of an item, and is released', async () => {
      const countRequests = () => store.calls.seen.filter((name) => name === 'store.acquire-lock').length;
      const before = countRequests();
      const { lock } = store;
      const by = { kind: 'client' as const, user: 'admin' };
      // Grant the lock only to the sixth request. The sixth request is sent after 50 + 100 + 200 + 400 + 800 ms, which is longer than the
      // timeout of the item.
      store.lock = () =>
        countRequests() - before < 6 ? { outcome: 'held', by, expiresAt: 1, leftMs: 60_000 } : lock();
      const commit = await run(locking, { options: { timeoutMs: 1_500 } });
      expect(getOutput(commit)).toBe('7\n');
      expect(commit.failures).toEqual([]);
      const { job } = commit.attempt;
      expect(await store.released.first(({ holder: by }) => by.kind === 'attempt' && by.job === job)).toMatchObject({
        name: 'stock',
        holder: holder(job),
        fence: 7,
      });
    });

    it('cancels a speculative attempt, which neither requests the lock nor commits', async () => {
      const before = store.calls.seen.length;
      const spec = createSpec(locking, {});
      await send(spec, [createAssignment({ job: spec.job, isSpeculative: true })]);
      const reason = 'a speculative attempt is cancelled if it requests a lock';
      expect(await waitForEnd(spec.job)).toMatchObject({ outcome: 'abandoned', reason });
      expect(store.calls.seen.slice(before)).not.toContain('store.acquire-lock');
    });

    it('fails the item with a message if the store is still unavailable after the wait', async () => {
      store.faults.set('store.acquire-lock', { fault: new Fault('STORE_UNAVAILABLE', 'the database is unavailable') });
      const commit = await run(locking.replace('"stock"', '"stock", wait=0'));
      const message = 'LockTimeout: the state of the lock stock is unknown: the database is unavailable';
      expect(commit.failures).toMatchObject([{ code: 'ITEM_RAISED', message }]);
    });
  });

  describe('a failure', () => {
    it('names the item that raised an exception, with its traceback, and the other items are committed', async () => {
      const text = 'def map(item):\n    if item == 2: raise ValueError("bad ü")\n    return item\n';
      const commit = await run(text, { to: 5 });
      expect(commit.done).toEqual([
        { from: 0, to: 2 },
        { from: 3, to: 5 },
      ]);
      expect(commit.failures).toMatchObject([
        { code: 'ITEM_RAISED', item: 2, message: 'ValueError: bad ü', itemText: '2', node },
      ]);
      expect(commit.failures[0]?.traceback).toContain('File "job.py", line 2, in map');
      expect(getOutput(commit)).toBe('0\n1\n3\n4\n');
    });

    it('returns the remaining items after 20 failed items', async () => {
      const commit = await run('def map(item): raise ValueError(item)\n', { to: 100 });
      expect({ failures: commit.failures.length, done: commit.done, unfinished: commit.unfinished }).toEqual({
        failures: 20,
        done: [],
        unfinished: [{ from: 20, to: 100 }],
      });
    });

    it('reports the item that crashed, commits the earlier items, and returns the later ones', async () => {
      const text =
        'import os, signal, time\ndef map(item):\n    time.sleep(0.06)\n    if item == 3: os.kill(os.getpid(), signal.SIGKILL)\n    return item\n';
      const commit = await run(text, { to: 6 });
      expect(commit).toMatchObject({ done: [{ from: 0, to: 3 }], unfinished: [{ from: 4, to: 6 }] });
      expect(commit.failures).toMatchObject([
        { code: 'ITEM_CRASHED', item: 3, message: 'item 4: the worker process was killed by SIGKILL (out of memory?)' },
      ]);
      expect(getOutput(commit)).toBe('0\n1\n2\n');
    });

    it('stops an item without progress', async () => {
      const text =
        'import time\ndef map(item):\n    if item == 1: time.sleep(1000)\n    time.sleep(0.06)\n    return item\n';
      const commit = await run(text, { to: 3, options: { timeoutMs: 1_500 } });
      expect(commit.failures).toMatchObject([
        { code: 'ITEM_TIMEOUT', item: 1, message: 'item 2: no progress for 1.5 s; raise --set progress-timeout' },
      ]);
      expect(commit.done).toEqual([{ from: 0, to: 1 }]);
    });

    it('does not stop an item that reports progress', async () => {
      const text =
        'import time, das\ndef map(item):\n    for _ in range(25):\n        das.progress()\n        time.sleep(0.1)\n    return item\n';
      expect((await run(text, { options: { timeoutMs: 1_500 } })).failures).toEqual([]);
    });

    it('fails the part permanently if the script cannot be imported', async () => {
      const commit = await run('import nothing_of_that_name\n', { to: 5 });
      expect(commit).toMatchObject({ done: [], failures: [], unfinished: [], rows: [] });
      expect(commit.fatal).toMatchObject({
        code: 'SCRIPT_IMPORT',
        message: expect.stringContaining('nothing_of_that_name'),
      });
      expect(await waitForEnd(commit.attempt.job)).toMatchObject({ fatal: { code: 'SCRIPT_IMPORT' } });
    });

    it('treats a script that writes to the channel of its worker as a crash', async () => {
      const commit = await run('import os\nos.write(3, b"\\x02\\x00\\x00\\x00L{}")\ndef map(item): return item\n', {
        from: 7,
      });
      expect(commit.failures).toMatchObject([
        { code: 'ITEM_CRASHED', item: 7, message: expect.stringContaining('protocol fault') },
      ]);
    });

    it('is not reported to the leader if another run of the attempt has committed first', async () => {
      Object.assign(store, { takesFatal: false, outcome: 'alreadyCommitted' });
      const commit = await run('import nothing_of_that_name\n', { to: 5 });
      const told = await waitForEnd(commit.attempt.job);
      expect({ code: commit.fatal?.code, outcome: told.outcome, fatal: told.fatal }).toEqual({
        code: 'SCRIPT_IMPORT',
        outcome: 'alreadyCommitted',
        fatal: undefined,
      });
    });

    it('names the first item if the process exits during the import', async () => {
      const commit = await run('import os\nos._exit(4)\n', { from: 7, to: 9 });
      expect(commit.failures).toMatchObject([{ code: 'ITEM_CRASHED', item: 7 }]);
      expect(commit.unfinished).toEqual([{ from: 8, to: 9 }]);
    });
  });

  describe('a permanent refusal by the store', () => {
    const refusal = new Fault('PAYLOAD_TOO_LARGE', 'it has too many rows', { hint: 'return less' });
    const hint = expect.stringMatching(/./);

    it.each(['store.commit-part', 'store.stage-output'])('fails the part with a message: %s', async (name) => {
      store.faults.set(name, { fault: refusal, once: true });
      const commit = await run('def map(item): return "x" * 1000\n', { to: 3_000 });
      const fatal = {
        code: 'PAYLOAD_TOO_LARGE',
        message: 'items 1-3000: it has too many rows',
        hint: 'return less',
        part: 'map:0-3000',
        node,
      };
      expect(commit).toMatchObject({ fatal, done: [], failures: [], unfinished: [], rows: [] });
      expect(await waitForEnd(commit.attempt.job)).toMatchObject({ outcome: 'committed', fatal, items: 0 });
    });

    it('fails the part if the store does not have the script', async () => {
      const spec = { ...createSpec(identity, {}), code: 'a'.repeat(64) };
      await send(spec, [toAssignment(spec, {})]);
      expect((await waitForCommit(spec.job)).fatal).toMatchObject({
        code: 'NOT_FOUND',
        hint,
        message: 'item 1: the store does not have the code aaaaaaaaaaaa…',
      });
    });

    it('returns the attempt with a short reason if the store also rejects the failure', async () => {
      store.faults.set('store.commit-part', { fault: new Fault('REQUEST_INVALID', `no ${'x'.repeat(500)}`) });
      const spec = await assign(identity);
      const { outcome, reason } = await waitForEnd(spec.job);
      expect({ outcome, reasonLength: reason?.length, reason: reason?.slice(0, 5) }).toEqual({
        outcome: 'abandoned',
        reasonLength: 200,
        reason: 'no xx',
      });
    });

    it.each(['JOB_NOT_FOUND', 'JOB_ENDED'] as const)('reports the end of an ended job: %s', async (code) => {
      store.faults.set('store.commit-part', { fault: new Fault(code, 'over') });
      const spec = await assign(identity);
      expect(await waitForEnd(spec.job)).toMatchObject({ outcome: 'jobEnded' });
      expect(store.commits.seen.some(({ attempt }) => attempt.job === spec.job)).toBe(false);
    });
  });

  describe('a step', () => {
    const numbers = 'def split(params):\n    for i in range(params["count"]): yield i * params.get("sign", 1)\n';
    const split = { kind: 'split', functions: ['split', 'map'], input: { kind: 'split' } } as const;

    it('stores the blocks of split in order, then seals the job', async () => {
      const before = store.blocks.seen.length;
      const commit = await run(numbers, { ...split, params: { count: 150_000 } });
      expect(commit).toMatchObject({ sealed: { items: 150_000 }, done: [{ from: 0, to: 1 }], rows: [] });
      const blocks = store.blocks.seen.slice(before);
      expect(blocks.map(({ no }) => no)).toEqual(blocks.map((_, no) => no));
      expect(blocks.map(({ text }) => text).join('')).toBe(
        Array.from({ length: 150_000 }, (_, n) => `${n}\n`).join(''),
      );
    });

    it('restarts the job if split returns other items than before', async () => {
      const first = await run(numbers, { ...split, params: { count: 5 } });
      expect(first.sealed).toEqual({ items: 5 });
      store.stored = store.blocks.seen.slice(-1).map(({ text: _, ...head }) => head);
      const spec = await assign(numbers, { ...split, params: { count: 5, sign: -1 } });
      expect(await store.restarts.first()).toContain('differ from those that an earlier attempt yielded');
      expect(await waitForEnd(spec.job)).toMatchObject({ outcome: 'staleAttempt' });
    });

    it('stops split if the store has ended its attempt', async () => {
      store.blockOutcome = 'staleAttempt';
      const spec = await assign(numbers, { ...split, params: { count: 5 } });
      expect(await waitForEnd(spec.job)).toMatchObject({ outcome: 'staleAttempt' });
    });

    it('reduces the pairs of its bucket', async () => {
      const job = parseJobId('reduces');
      store.output(job, { kind: 'shuffle', bucket: 2, from: 0, text: '["b",1]\n["a",1]\n' });
      store.output(job, { kind: 'shuffle', bucket: 2, from: 9, text: '["b",5]\n' });
      store.output(job, { kind: 'shuffle', bucket: 1, from: 0, text: '["c",1]\n' });
      const text = 'def map(i): yield i, 1\ndef reduce(key, values): return values\n';
      const commit = await run(text, { job, kind: 'reduce', from: 2, functions: ['map', 'reduce'] });
      expect(getOutput(commit)).toBe('{"key":"a","value":[1]}\n{"key":"b","value":[1,5]}\n');
      expect(commit.rows).toMatchObject([{ kind: 'reduce', bucket: 0, from: 2, to: 3, seq: 0 }]);
    });

    it('merges the buckets of a script without a gather function', async () => {
      const job = parseJobId('merges');
      store.output(job, { kind: 'reduce', bucket: 0, from: 0, text: '{"key":"b","value":1}\n' });
      store.output(job, { kind: 'reduce', bucket: 0, from: 1, text: '{"key":"a","value":1}\n{"key":"c","value":1}\n' });
      const commit = await run('def map(i): yield i, 1\ndef reduce(k, v): return 1\n', {
        job,
        kind: 'gather',
        functions: ['map', 'reduce'],
      });
      expect(getOutput(commit)).toBe('{"key":"a","value":1}\n{"key":"b","value":1}\n{"key":"c","value":1}\n');
    });

    it('gathers results and passes parameters', async () => {
      const job = parseJobId('gathers');
      store.output(job, { kind: 'map', bucket: 0, from: 0, text: '1\n2\n' });
      store.output(job, { kind: 'map', bucket: 0, from: 2, text: '3\n' });
      const text =
        'def map(i): return i\ndef gather(results, params): return {"sum": sum(results), "len": len(results), **params}\n';
      const commit = await run(text, { job, kind: 'gather', functions: ['map', 'gather'], params: { p: 1 } });
      expect(getOutput(commit)).toBe('{"sum":6,"len":3,"p":1}\n');
      expect(commit.done).toEqual([{ from: 0, to: 1 }]);
    });

    it('gathers results although the script has changed to a read-only folder', async () => {
      const job = parseJobId('changes-folder');
      store.output(job, { kind: 'map', bucket: 0, from: 0, text: '1\n2\n' });
      const text = 'import os\nos.chdir("/usr")\ndef map(i): return i\ndef gather(results): return sum(results)\n';
      expect(getOutput(await run(text, { job, kind: 'gather', functions: ['map', 'gather'] }))).toBe('3\n');
    });

    it('runs main with the trace context of the job', async () => {
      const text =
        'import os, das\ndef main(params): return [os.environ["TRACEPARENT"], das.traceparent, das.node, das.part]\n';
      const commit = await run(text, { kind: 'main', functions: ['main'], input: { kind: 'none' } });
      const [inEnvironment, inDas, ...rest] = getOutput(commit).split('\n').slice(0, -1);
      expect(inEnvironment).toContain('0af7651916cd43dd8448eb211c80319c');
      expect(inDas).toBe(inEnvironment);
      expect(rest).toEqual(['"node-1"', '"main:0-1"']);
    });

    it('reports an exception as a failure of the step', async () => {
      const commit = await run('def main(): raise KeyError("k")\n', {
        kind: 'main',
        functions: ['main'],
        input: { kind: 'none' },
      });
      expect(commit).toMatchObject({
        done: [],
        rows: [],
        failures: [{ code: 'ITEM_RAISED', item: 0, message: "main failed: KeyError: 'k'" }],
      });
    });
  });

  describe('printed lines', () => {
    /** Runs one item and collects the log lines of its job. Returns the lines as soon as `enough` returns true for them. */
    async function collectLogLines(
      text: string,
      enough: (lines: readonly string[]) => boolean,
    ): Promise<readonly string[]> {
      const spec = createSpec(text, {});
      const lines = new EventRecorder<string>();
      const cancel = await events.follow(spec.job, { after: 0 }, ({ event }) => {
        if (event.event === 'log') for (const line of event.lines) lines.add(`${event.part} ${event.stream}: ${line}`);
      });
      await send(spec, [toAssignment(spec, {})]);
      await lines.until(() => enough(lines.seen));
      cancel();
      return lines.seen;
    }

    it('are in the log before the store receives the commit', async () => {
      let logged: unknown;
      store.beforeCommit = async ({ attempt }) => {
        const kept = await events.read(attempt.job, { after: 0, limit: 10 });
        logged = kept.flatMap(({ event }) => (event.event === 'log' ? event.lines : []));
      };
      await run('def map(item):\n    print("hello")\n    return item\n');
      expect(logged).toEqual(['hello']);
    });

    it('become the log of the job, complete and in order', async () => {
      const text = [
        'import sys',
        'def map(item):',
        '    print("zeile ü", item)',
        '    print("err", item, file=sys.stderr)',
        '    sys.stdout.write("no end")',
        '    return 0',
        '',
      ].join('\n');
      const lines = await collectLogLines(text, ({ length }) => length >= 3);
      const out = ['map:0-1 stdout: zeile ü 0', 'map:0-1 stdout: no end'];
      expect([...lines].sort()).toEqual(['map:0-1 stderr: err 0', ...out.sort()]);
      expect(lines.filter((line) => line.includes('stdout'))).toEqual([
        'map:0-1 stdout: zeile ü 0',
        'map:0-1 stdout: no end',
      ]);
    });

    it('are limited, and one line reports how many were dropped', async () => {
      const text = 'def map(item):\n    for i in range(30_000): print(i)\n    return 0\n';
      const lines = await collectLogLines(text, (seen) => seen.some((line) => line.includes('dropped')));
      const notices = lines.filter((line) => line.includes('dropped'));
      expect(notices).toEqual([expect.stringMatching(/^map:0-1 stderr: … \d+ lines dropped/)]);
      const dropped = Number(/… (\d+)/.exec(notices[0] ?? '')?.[1]);
      expect(dropped + lines.length - 1).toBe(30_000);
    });
  });

  describe('an unavailable store', () => {
    /** The script runs until the gate file exists, so that a test can stop the store first. */
    const createGatedScript = (result: string): string =>
      `import os, time\ndef map(item, params):\n    while not os.path.exists(params["gate"]): time.sleep(0.005)\n    return ${result}\n`;
    let gate: string;
    beforeEach(async () => {
      gate = join(await mkdtemp(join(gates, 'gate-')), 'open');
      await chmod(dirname(gate), 0o755);
    });
    afterEach(() => rm(dirname(gate), { recursive: true, force: true }));

    const inPhase = (spec: JobSpec, phase: string): Promise<ExecutorHeartbeat> =>
      heartbeats.first(({ attempts }) => attempts.some((h) => h.job === spec.job && h.phase === phase));

    it('does not block slots: the output is buffered, other attempts run, and nothing is lost', async () => {
      const spec = createSpec(createGatedScript('item'), { params: { gate } });
      await send(spec, [
        toAssignment(spec, { from: 1 }),
        toAssignment(spec, { from: 2 }),
        toAssignment(spec, { from: 3 }),
      ]);
      await inPhase(spec, 'running');
      store.away = true;
      await writeFile(gate, '');
      await heartbeats.first(
        ({ attempts }) => attempts.filter((h) => h.job === spec.job && h.phase === 'committing').length === 3,
      );
      expect(store.commits.seen.some(({ attempt }) => attempt.job === spec.job)).toBe(false);
      store.away = false;
      for (const from of [1, 2, 3])
        expect(getOutput(await waitForCommit(spec.job, `map:${from}-${from + 1}`))).toBe(`${from}\n`);
    });

    it('does not delay a shutdown while an attempt waits for its code', async () => {
      store.away = true;
      const spec = await assign(`${identity}# ${gate}\n`);
      await inPhase(spec, 'running');
      await running.close();
      expect(await waitForEnd(spec.job)).toMatchObject({ outcome: 'abandoned', reason: 'the node stops' });
      running = await start();
    });
  });

  describe('a request of the leader', () => {
    it('starts an attempt once, even if it is sent again', async () => {
      const spec = createSpec(identity, {});
      const part = toAssignment(spec, {});
      await send(spec, [part]);
      await send(spec, [part]);
      await waitForEnd(spec.job);
      const told = finished.seen.length;
      await send(spec, [part]);
      // The attempt has already ended. So the executor repeats its report, and does not run the attempt again.
      await finished.until(() => finished.seen.length > told);
      expect(finished.seen.filter(({ attempt }) => attempt.job === spec.job).length).toBe(2);
      expect(store.commits.seen.filter(({ attempt }) => attempt.job === spec.job).length).toBe(1);
    });

    it('results in a report with the outcome of the commit', async () => {
      store.outcome = 'staleAttempt';
      const { attempt } = await run(identity);
      expect(await waitForEnd(attempt.job)).toMatchObject({ outcome: 'staleAttempt' });
    });

    const endless = 'import os, time\ndef map(item):\n    print(os.getpid(), flush=True)\n    time.sleep(1000)\n';
    const hasStarted = (job: string): Promise<unknown> =>
      heartbeats.first(({ attempts }) =>
        attempts.some((h) => h.job === job && h.phase === 'running' && h.runningMs > 0),
      );

    it('stops the workers of an ended job, without a report', async () => {
      const spec = await assign(endless);
      await hasStarted(spec.job);
      const workers = heartbeats.seen.at(-1)?.workers ?? 0;
      leader.publish(jobEnded, { job: spec.job, state: 'cancelled' });
      await heartbeats.until(() => heartbeats.seen.at(-1)?.attempts.every(({ job }) => job !== spec.job));
      await heartbeats.until(() => (heartbeats.seen.at(-1)?.workers ?? 99) <= workers);
      expect(finished.seen.some(({ attempt }) => attempt.job === spec.job)).toBe(false);
    });

    it('stops attempts that are no longer needed', async () => {
      const spec = createSpec(endless, {});
      const part = toAssignment(spec, {});
      await send(spec, [part]);
      await hasStarted(spec.job);
      const leaderRef = { term: 1, leader: parseNodeId('stand-in'), writeSeq: 2 };
      const { body } = await leader.request(stopAttempts, { leaderRef, attempts: [part] }, { node });
      expect(body.outcome).toBe('stopped');
      await heartbeats.until(() => heartbeats.seen.at(-1)?.attempts.every(({ job }) => job !== spec.job));
    });

    it('inspects a script', async () => {
      const ask = async (codeText: string) =>
        (
          await leader.request(
            inspectScript,
            { language: 'python', filename: 'job.py', codeText },
            { node, timeoutMs: 60_000 },
          )
        ).body;
      expect((await ask(identity)).functions).toMatchObject({ map: true, split: false });
      expect((await ask('def map(:\n')).fault).toMatchObject({ line: 1, text: 'def map(:' });
    });

    const restart = async (): Promise<void> => {
      await running.close();
      running = await start();
    };
    const nextHeartbeats = (count: number): Promise<unknown> => {
      const before = heartbeats.seen.length;
      return heartbeats.until(() => heartbeats.seen.length >= before + count);
    };

    it('is rejected if its term is outdated, also after a restart, unless the terms of the store start again', async () => {
      const spec = createSpec(identity, {});
      const countRequests = (): number => store.calls.seen.filter((name) => name === 'store.current-term').length;
      store.term = 8;
      expect(await send(spec, [toAssignment(spec, {})], 8)).toBe('accepted');
      await waitForEnd(spec.job);
      expect(await send(spec, [toAssignment(spec, { from: 1 })], 7)).toBe('staleTerm');
      // The executor has rejected a request of term 7, and then reads the current term from the store. The store returns 8, which the
      // executor already knows. So the executor still rejects term 7.
      await store.calls.until(() => countRequests() === 1);
      await restart();
      store.term = 2;
      expect(await send(spec, [toAssignment(spec, { from: 1 })], 7)).toBe('staleTerm');
      await store.calls.until(() => countRequests() === 2);
      await nextHeartbeats(1);
      expect(await send(spec, [toAssignment(spec, { from: 1 })], 2)).toBe('accepted');
      currentLeader = 3;
    });

    it('keeps the highest term if it arrives while the term is read from the store', async () => {
      await restart();
      const spec = createSpec(identity, {});
      const { promise: told, resolve: tell } = Promise.withResolvers<void>();
      const asked = new Promise<void>((resolve) => {
        store.beforeTerm = () => {
          resolve();
          return told;
        };
      });
      store.term = 1;
      expect(await send(spec, [toAssignment(spec, {})], 20)).toBe('accepted');
      expect(await send(spec, [toAssignment(spec, { from: 1 })], 19)).toBe('staleTerm');
      await asked;
      expect(await send(spec, [toAssignment(spec, { from: 2 })], 30)).toBe('accepted');
      tell();
      await nextHeartbeats(2);
      expect(await send(spec, [toAssignment(spec, { from: 3 })], 29)).toBe('staleTerm');
      currentLeader = 30;
    });
  });

  describe('the service', () => {
    it('sends heartbeats and publishes the number of its slots', async () => {
      expect(await attributes.first()).toBe(2);
      const { slots, draining, epoch } = await heartbeats.first();
      expect(slots).toBe(2);
      expect(draining).toBe(false);
      expect(epoch.length > 10).toBe(true);
    });

    it('returns unfinished attempts when it stops, and leaves no process and no folder', async () => {
      const spec = createSpec(
        'import os, subprocess, time\nsubprocess.Popen(["sleep", "1000"])\ndef map(item): time.sleep(1000)\n',
        {},
      );
      const parts = [0, 1, 2].map((from) => toAssignment(spec, { from }));
      await send(spec, parts);
      await heartbeats.first(
        ({ attempts }) => attempts.filter(({ job, phase }) => job === spec.job && phase === 'running').length === 2,
      );
      const children = descendants(process.pid);
      expect(children.length).toBeGreaterThan(3);
      await running.close();
      const told = finished.seen.filter(({ attempt }) => attempt.job === spec.job);
      expect(told.map(({ outcome }) => outcome)).toEqual(['abandoned', 'abandoned', 'abandoned']);
      expect(heartbeats.seen.at(-1)?.draining).toBe(true);
      // The server reaper belongs to the NATS server of this test.
      const mine = children.filter((pid) => /das: (?!server reaper)|sleep/.test(readProcessFile(pid, 'cmdline')));
      expect(mine.filter(isRunning)).toEqual([]);
      expect((await readdir(join(home, 'scratch', node))).filter((name) => name.startsWith('w-'))).toEqual([]);
      running = await start();
    });
  });
});

function descendants(pid: number): number[] {
  const children = readProcessFile(pid, `task/${pid}/children`).split(' ').filter(Boolean).map(Number);
  return [...children, ...children.flatMap(descendants)];
}

/** Returns an empty text if the process has exited. */
function readProcessFile(pid: number, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'utf8');
  } catch {
    return '';
  }
}

// @tier ci
import { chmod, mkdir, readFile, readdir, rm, stat, truncate, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import {
  type Assignment,
  type AttemptFinished,
  type ExecutorHeartbeat,
  Fault,
  type JobSpec,
  assignParts,
  attemptFinished,
  stopAttempts,
  executorHeartbeat,
  jobEnded,
  jobDefaults,
} from '@das/contracts';
import { parseJobId, parseNodeId } from '@das/kernel';
import type { TypedServiceBus } from '@das/messaging';
import type { Logger, RunningService } from '@das/platform';
import { natsServer, until } from '@das/testing';
import { needs } from '@das/testing/run';
import { createAssignment, node, quietLog } from '../testing/fixtures.js';
import { connectFake, startExecutor } from '../testing/test-executor.js';
import { EventRecorder } from '../testing/event-recorder.js';
import { FakeStore } from '../testing/fake-store.js';

/** A script that appends each item that it processes to a file. With this file, a test can count how often each item runs. */
const counted =
  'def map(item, params):\n    open(params["runs"], "a").write(f"{item}\\n")\n    return "x" * params["size"]\n';
/** Like `counted`, but each item also writes an output file. */
const writing = `${counted}\ndef map(item, params, map=map):\n    open("a.txt", "w").write(str(item))\n    return map(item, params)\n`;

/** These tests make the store unavailable, and restart the executor with the same folder. */
describe('an executor whose store is unavailable', () => {
  needs('python', 'bubblewrap');
  const nats = natsServer();
  const warnings = new EventRecorder<string>();
  const log: Logger = { ...quietLog, warn: (_, message) => warnings.add(message) };
  let store: FakeStore;
  let finished: EventRecorder<AttemptFinished>;
  let heartbeats: EventRecorder<ExecutorHeartbeat>;
  let home: string;
  let running: RunningService | undefined;
  let buses: TypedServiceBus[];
  let leader: TypedServiceBus;
  let runs: string;
  let jobs = 0;

  const connect = async (name: string): Promise<TypedServiceBus> => {
    const made = await connectFake(nats(), name);
    buses.push(made);
    return made;
  };
  const start = async (more: Record<string, string> = {}): Promise<void> => {
    running = await startExecutor(nats(), { DAS_HOME: home, DAS_SCRIPT_WRITE_PATHS: dirname(runs), ...more }, log);
  };
  beforeEach(async () => {
    buses = [];
    store = new FakeStore();
    finished = new EventRecorder();
    heartbeats = new EventRecorder();
    home = createTestFolder();
    // The system users that run the scripts also write to this folder.
    runs = join(createTestFolder(), 'runs');
    await writeFile(runs, '');
    await Promise.all([chmod(join(runs, '..'), 0o755), chmod(runs, 0o666)]);
    await store.open(await connect('results-store'));
    leader = await connect('leader');
    await leader.subscribe(attemptFinished, (body) => finished.add(body));
    await leader.subscribe(executorHeartbeat, (body) => heartbeats.add(body));
  });
  afterEach(async () => {
    await running?.close();
    for (const bus of buses) await bus.close();
  });

  function createSpec(size = 3): JobSpec {
    const functions = { split: false, map: true, combine: false, reduce: false, gather: false, main: false };
    return {
      job: parseJobId(`job-${(jobs += 1)}`),
      name: 'test',
      language: 'python',
      filename: 'job.py',
      functions,
      code: store.code(counted),
      contact: node,
      input: { kind: 'range', from: 0, to: 100 },
      params: { runs, size },
      options: jobDefaults,
      traceparent: '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01',
    };
  }
  const toAssignment = ({ job }: JobSpec, from: number): Assignment => createAssignment({ job, from });
  async function send(spec: JobSpec, ...from: number[]): Promise<void> {
    const leaderRef = { term: 1, leader: parseNodeId('stand-in'), writeSeq: 1 };
    const assignments = from.map((at) => toAssignment(spec, at));
    expect((await leader.request(assignParts, { leaderRef, spec, assignments }, { node })).body.outcome).toBe(
      'accepted',
    );
  }
  const spoolFolder = (): string => join(home, 'spool', node);
  const listSpoolFiles = async (): Promise<string[]> =>
    (await readdir(spoolFolder())).filter((name) => name.endsWith('.out'));
  /** A report of the executor can arrive before it has written or deleted a file. */
  const waitForFiles = (count: number) => until(async () => (await listSpoolFiles()).length === count);
  const holding = ({ attempts }: ExecutorHeartbeat): string[] =>
    attempts.filter(({ phase }) => phase === 'committing').map(({ part }) => part);
  async function onDisk(spec: JobSpec, count: number): Promise<void> {
    await heartbeats.first(
      ({ pendingOutput, attempts }) =>
        pendingOutput?.spooled === count && attempts.filter(({ job }) => job === spec.job).length >= count,
    );
    await waitForFiles(count);
  }
  /** Runs the items until their output is on disk. */
  async function spool(spec: JobSpec, ...from: number[]): Promise<void> {
    store.away = 'output';
    await send(spec, ...from);
    await onDisk(spec, from.length);
  }
  const waitForEnd = (spec: JobSpec, from: number): Promise<AttemptFinished> =>
    finished.first(({ attempt }) => attempt.job === spec.job && attempt.part === toAssignment(spec, from).part);
  const ran = async (): Promise<string[]> => (await readFile(runs, 'utf8')).split('\n').filter(Boolean).sort();

  it('writes nothing to disk while the store replies', async () => {
    await start();
    const spec = createSpec();
    await send(spec, 0, 1);
    expect(await waitForEnd(spec, 0)).toMatchObject({ outcome: 'committed' });
    expect(await waitForEnd(spec, 1)).toMatchObject({ outcome: 'committed' });
    expect(await listSpoolFiles()).toEqual([]);
  });

  it('commits the output of a previous run exactly once, reports to the leader, and runs nothing again', async () => {
    await start();
    const spec = createSpec();
    await spool(spec, 0, 1, 2);
    const { mode } = await stat(join(spoolFolder(), (await listSpoolFiles())[0] ?? ''));
    expect(mode & 0o777).toBe(0o600);
    expect((await stat(spoolFolder())).mode & 0o777).toBe(0o700);
    await running?.close();
    // The executor does not return an attempt to the leader if its output is on disk.
    expect({ seen: finished.seen, spoolFiles: (await listSpoolFiles()).length }).toEqual({ seen: [], spoolFiles: 3 });
    const before = heartbeats.seen.length;
    await start();
    const first = await heartbeats.until(() => heartbeats.seen[before]);
    expect(holding(first).sort()).toEqual(['map:0-1', 'map:1-2', 'map:2-3']);
    // Assign the attempts again, as a leader may do. They must not run again.
    await send(spec, 0, 1, 2);
    expect(store.commits.seen).toEqual([]);
    store.away = false;
    for (const from of [0, 1, 2]) {
      expect(await waitForEnd(spec, from)).toMatchObject({ outcome: 'committed', kind: 'map', node, items: 1 });
    }
    await heartbeats.until(() => heartbeats.seen.at(-1)?.pendingOutput?.spooled === 0);
    expect(store.commits.seen.map(({ output }) => output.map(({ text }) => text).join(''))).toEqual(
      Array(3).fill('"xxx"\n'),
    );
    await waitForFiles(0);
    expect(await listSpoolFiles()).toEqual([]);
    expect(await ran()).toEqual(['0', '1', '2']);
    expect(finished.seen.length).toBe(3);
  });

  it('commits large output together with the rows that the previous run staged', async () => {
    await start();
    const spec = createSpec(4_000_000);
    store.afterStage = () => {
      store.away = 'output';
    };
    await send(spec, 0);
    await onDisk(spec, 1);
    const size = (await stat(join(spoolFolder(), (await listSpoolFiles())[0] ?? ''))).size;
    // The file contains only the rows that the store has not accepted.
    expect(size).toBeGreaterThan(2_000_000);
    expect(size).toBeLessThan(3_900_000);
    await running?.close();
    await start();
    store.afterStage = () => undefined;
    store.away = false;
    expect(await waitForEnd(spec, 0)).toMatchObject({ outcome: 'committed' });
    const [commit] = store.commits.seen;
    const bySeq = new Map(commit?.output.map((row) => [row.seq, row.text]));
    expect(
      [...bySeq]
        .sort(([a], [b]) => a - b)
        .map(([, text]) => text)
        .join(''),
    ).toBe(`"${'x'.repeat(4_000_000)}"\n`);
    expect(new Set(store.stages.seen.map(({ runId }) => runId))).toEqual(new Set([commit?.runId]));
  });

  it('keeps output files with their commit while the object storage is unavailable, also after a restart', async () => {
    await start({ DAS_SLOTS: '1' });
    const spec = { ...createSpec(), code: store.code(writing), options: { ...jobDefaults, outputFiles: true } };
    store.away = 'objects';
    // There is one slot, so the second part can run only if the first one releases the slot while its files wait.
    await send(spec, 0, 1);
    await onDisk(spec, 2);
    await running?.close();
    expect({ finished: finished.seen, commits: store.commits.seen }).toEqual({ finished: [], commits: [] });
    await start();
    store.away = false;
    for (const from of [0, 1]) {
      expect(await waitForEnd(spec, from)).toMatchObject({ outcome: 'committed' });
      const commit = store.commits.seen.find(({ attempt }) => attempt.part === toAssignment(spec, from).part);
      const list = commit?.output.find(({ kind }) => kind === 'files')?.text ?? '';
      const file = JSON.parse(list) as { path: string; sha256: string };
      expect(file.path).toBe('a.txt');
      expect(store.object(file.sha256)).toEqual(String(from));
    }
    await until(async () => (await readdir(spoolFolder())).length === 0);
    expect(await ran()).toEqual(['0', '1']);
    expect(await readdir(spoolFolder())).toEqual([]);
  });

  it.each(['staleAttempt', 'alreadyCommitted', 'jobEnded'] as const)(
    'reports the outcome from the store: %s',
    async (outcome) => {
      await start();
      const spec = createSpec();
      await spool(spec, 0);
      await running?.close();
      await start();
      Object.assign(store, { outcome, away: false });
      expect(await waitForEnd(spec, 0)).toMatchObject({ outcome });
      await heartbeats.until(() => heartbeats.seen.at(-1)?.attempts.length === 0);
      await waitForFiles(0);
    },
  );

  it('reports a permanent refusal as a failure of the part, or as an ended job', async () => {
    await start();
    const tooLarge = createSpec();
    const gone = createSpec();
    await spool(tooLarge, 0);
    store.faults.set('store.commit-part', { fault: new Fault('PAYLOAD_TOO_LARGE', 'too many rows'), once: true });
    store.away = false;
    expect(await waitForEnd(tooLarge, 0)).toMatchObject({
      fatal: { code: 'PAYLOAD_TOO_LARGE', part: 'map:0-1', node },
      items: 0,
    });
    await waitForFiles(0);
    await spool(gone, 0);
    store.faults.set('store.commit-part', { fault: new Fault('JOB_NOT_FOUND', 'removed') });
    store.away = false;
    expect(await waitForEnd(gone, 0)).toMatchObject({ outcome: 'jobEnded' });
    await heartbeats.until(() => heartbeats.seen.at(-1)?.pendingOutput?.spooled === 0);
    await waitForFiles(0);
  });

  it('creates a private folder in the spool, and does not change the other files', async () => {
    const shared = join(home, 'spool');
    await mkdir(shared);
    await chmod(shared, 0o777);
    await writeFile(join(shared, 'other.new'), 'a file from another program');
    await start();
    await spool(createSpec(), 0);
    expect((await readdir(shared)).sort()).toEqual([node, 'other.new']);
    expect((await stat(shared)).mode & 0o777).toBe(0o777);
    expect((await stat(spoolFolder())).mode & 0o777).toBe(0o700);
  });

  it('starts with torn files: it sets them aside, logs them, and does not send them', async () => {
    await start();
    const spec = createSpec();
    await spool(spec, 0, 1, 2);
    await running?.close();
    const [cut, changed] = (await listSpoolFiles()).sort();
    await truncate(join(spoolFolder(), cut ?? ''), 100);
    const path = join(spoolFolder(), changed ?? '');
    await writeFile(path, (await readFile(path, 'latin1')).replace('"xxx"', '"xyx"'), 'latin1');
    const before = heartbeats.seen.length;
    await start();
    expect(holding(await heartbeats.until(() => heartbeats.seen[before])).sort()).toEqual(['map:1-2', 'map:2-3']);
    store.away = false;
    // The executor detects the changed content only when it reads the file to send it. It then returns the attempt, so that the part can
    // run again.
    expect(await waitForEnd(spec, 1)).toMatchObject({
      outcome: 'abandoned',
      reason: expect.stringContaining('does not match its checksum'),
    });
    expect(await waitForEnd(spec, 2)).toMatchObject({ outcome: 'committed' });
    expect(store.commits.seen.map(({ attempt }) => attempt.part)).toEqual(['map:2-3']);
    expect(
      (await heartbeats.until(() => heartbeats.seen.find(({ pendingOutput }) => pendingOutput?.torn === 2)))
        .pendingOutput?.torn,
    ).toBe(2);
    expect(warnings.seen.filter((line) => line.includes('set aside'))).toHaveLength(2);
    await waitForFiles(0);
    expect((await readdir(spoolFolder())).sort()).toEqual([`${cut}.torn`, `${changed}.torn`]);
  });

  it('deletes the output of stopped attempts and of ended jobs', async () => {
    await start();
    const dropped = createSpec();
    const ended = createSpec();
    await spool(dropped, 0);
    const leaderRef = { term: 1, leader: parseNodeId('stand-in'), writeSeq: 2 };
    await leader.request(stopAttempts, { leaderRef, attempts: [toAssignment(dropped, 0)] }, { node });
    await heartbeats.until(() => heartbeats.seen.at(-1)?.pendingOutput?.spooled === 0);
    await waitForFiles(0);
    await spool(ended, 0);
    leader.publish(jobEnded, { job: ended.job, state: 'cancelled' });
    await heartbeats.until(() => heartbeats.seen.at(-1)?.pendingOutput?.spooled === 0);
    await waitForFiles(0);
    expect(await listSpoolFiles()).toEqual([]);
    expect(finished.seen).toEqual([]);
    expect(store.commits.seen).toEqual([]);
  });

  it('keeps output in memory if the disk is unusable, suggests a change, and uses the disk when it works again', async () => {
    await writeFile(join(home, 'spool'), 'no folder');
    await start();
    const spec = createSpec();
    store.away = 'output';
    await send(spec, 0);
    const { pendingOutput } = await heartbeats.first((heartbeat) => heartbeat.pendingOutput?.warning !== undefined);
    expect(pendingOutput).toMatchObject({
      spooled: 0,
      full: false,
      warning: expect.stringMatching(/memory.*free space there/),
    });
    expect(warnings.seen).toContain(pendingOutput?.warning);
    await rm(join(home, 'spool'));
    await onDisk(spec, 1);
    await heartbeats.until(() => heartbeats.seen.at(-1)?.pendingOutput?.warning === undefined);
    store.away = false;
    expect(await waitForEnd(spec, 0)).toMatchObject({ outcome: 'committed' });
  });

  it('starts no attempt while memory and disk are full, and reports that', async () => {
    const mib = 1024 * 1024;
    await start({ DAS_SPOOL_BYTES_MAX: String(2 * mib), DAS_OUTPUT_BUFFER_BYTES_MAX: String(mib) });
    const spec = createSpec(1_500_000);
    store.away = 'output';
    // The first output fills the disk, and the second one fills the memory. No attempt may start without room for its output.
    await send(spec, 0);
    await onDisk(spec, 1);
    await send(spec, 1);
    const { pendingOutput } = await heartbeats.first(
      (heartbeat) =>
        heartbeat.pendingOutput?.full === true && heartbeat.pendingOutput.warning?.includes('spool') === true,
    );
    expect(pendingOutput).toMatchObject({
      spooled: 1,
      warning: expect.stringMatching(/^no new attempts start, .*the spool is full/),
    });
    await send(spec, 2);
    const before = heartbeats.seen.length;
    const waiting = await heartbeats.until(() => heartbeats.seen[before + 1]);
    expect(waiting.attempts.find(({ part }) => part === 'map:2-3')?.phase).toBe('queued');
    store.away = false;
    for (const from of [0, 1, 2]) expect(await waitForEnd(spec, from)).toMatchObject({ outcome: 'committed' });
    expect(await ran()).toEqual(['0', '1', '2']);
  });
});

import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { type Assignment, type JobSpec, partIdSchema } from '@das/contracts';
import type { Commit } from '@das/executor-core';
import type { Command, LaunchContext } from '@das/sandbox';
import { FakeClock, flushPromises } from '@das/testing';
import type { PooledWorker } from '@das/workers';
import type { MountChange, MountSource } from '@das/mount';
import { type Machines, closeMachines, createJob, createMachines } from '../testing/machines.js';
import { ExtentCache } from './extent-cache.js';
import { MountPart } from './mount-part.js';
import { prefetchInputs } from './prefetch/inputs.js';
import { Profiles } from './prefetch/profiles.js';
import type { RemoteJob } from './remote-job.js';

const succeeded = { request: { done: [], failures: [] }, keepsOutput: true } as unknown as Commit;
const failed = {
  request: { done: [], failures: [{ item: 7, message: 'SIGILL' }] },
  keepsOutput: true,
} as unknown as Commit;

afterEach(closeMachines);

let attempts = 0;

async function startPart(machines: Machines, job = createJob(machines), items = ['a.txt'], remoteUse = 'trial') {
  const attempt = { generation: 1, part: partIdSchema.parse(`map:${(attempts += 1)}-99`), attempt: 1 };
  const spec = { options: {}, input: { kind: 'blocks', files: true } } as JobSpec;
  const part = new MountPart({
    spec,
    assignment: { ...attempt, from: 0, to: 99, remoteUse } as Assignment,
    job,
    signal: new AbortController().signal,
  });
  await part.readSettings();
  const raw = Buffer.from(items.map((path) => `${JSON.stringify({ path })}\n`).join(''));
  const revision = await part.renew(Promise.resolve(raw));
  await part.recover();
  const changes: MountChange[] = [];
  const locked: string[] = [];
  const mount = { beginPart: async () => undefined, endPart: async () => ({ changes, locked, replaced: [] }) };
  const signal = jest.fn();
  let source!: MountSource;
  const launcher = part.createLauncher(async (given) => ((source = given), { mount, signal } as never));
  const hits = { memory: false, processes: false };
  const launched = await launcher.launch({} as Command, {} as LaunchContext);
  const worker = { process: launched, alive: true, readLimitHits: async () => hits } as PooledWorker;
  await part.begin(worker, Readable.from([]));
  await part.watchItems(async () => ({ count: items.length, source: 0, raw }))();
  const read = async (name: string): Promise<string> => {
    const path = join(machines.home, name);
    await source.stat(join(path, '..'));
    const extent = await source.fetch(path, (await source.stat(path)).entry!, 0);
    return 'file' in extent ? readFileSync(extent.file, 'utf8') : extent.error;
  };
  const write = async (name: string, bytes: Buffer): Promise<void> => {
    const path = join(machines.folder, name);
    const content = join(machines.node, name);
    writeFileSync(content, bytes);
    const fields = { path, set: { mode: 0o644 }, attributes: [], bytes: bytes.length, dataBytes: bytes.length };
    changes.push({
      change: { kind: 'create', ...fields },
      content: { file: content, ranges: bytes.length > 0 ? [[0, bytes.length]] : [] },
    });
  };
  return {
    part,
    useNetwork: () => (part.effects.begin(worker), part.effects.addEffect()),
    revision,
    signal,
    read,
    write,
    locked,
    hits,
    source,
    complete: (commit = succeeded, onDetached?: () => void) =>
      part.complete(commit, worker, async () => [], onDetached),
  };
}

it('fetches the inputs of a part, and the modules of a folder, with two requests each', async () => {
  const machines = await createMachines();
  const { read } = await startPart(machines, undefined, ['a.txt', 'b.txt']);
  const names = ['project/a.txt', 'project/b.txt', 'bin/a.py', 'bin/b.py'];
  expect(await Promise.all(names.map(read))).toEqual(names);
  expect(machines.asked.filter((ask) => ask === 'read')).toHaveLength(4);
});

it.each([
  ['stage', false],
  ['end', true],
])('can be taken back only before it requests the replay: at %s', async (ask, isApplied) => {
  const machines = await createMachines();
  const { part, write, complete } = await startPart(machines);
  await write('out', randomBytes(100_000));
  machines.before = async (request) => void (request.ask === ask && !part.mustStay && part.discard());
  await complete().catch(() => undefined);
  expect(readdirSync(machines.folder).includes('out')).toBe(isApplied);
});

it('returns its files although the next part of its worker has deleted them', async () => {
  const machines = await createMachines();
  const { write, complete } = await startPart(machines);
  await write('out', Buffer.from('text'));
  const beginNext = jest.fn(() => rmSync(join(machines.node, 'out')));
  await complete(succeeded, beginNext);
  expect(beginNext.mock.calls.length).toBe(1);
  expect(readFileSync(join(machines.folder, 'out'), 'utf8')).toBe('text');
});

it('does not kill the worker of the next part if its own files are refused', async () => {
  const machines = await createMachines();
  const { write, complete, signal } = await startPart(machines);
  mkdirSync(join(machines.node, 'missing'));
  await write('missing/out', Buffer.from('x'));
  await expect(complete(succeeded, () => undefined)).rejects.toMatchObject({ failure: 'REMOTE_REFUSED' });
  expect(signal).not.toHaveBeenCalled();
});

it('does not ask for a library that a listing of software lacks', async () => {
  const machines = await createMachines();
  const { part, read } = await startPart(machines);
  await read('bin/a.py');
  const stat = (name: string) => part.source.stat(join(machines.home, name));
  machines.asked.length = 0;
  expect(await stat('bin/libm.so.6')).toEqual({ zone: 'software', error: 'ENOENT' });
  expect(machines.asked).toEqual([]);
  await part.source.list(machines.folder);
  expect(await stat('bin/__pycache__')).toMatchObject({ zone: 'cache' });
  expect(await stat('project/new.so')).toMatchObject({ zone: 'work' });
});

it('asks for a missing hidden path again in each part', async () => {
  const machines = await createMachines();
  const job = createJob(machines);
  const path = join(machines.home, '.later');
  const stat = async () => (await startPart(machines, job)).part.source.stat(path);
  expect(await stat()).toEqual({ zone: 'state', error: 'ENOENT' });
  mkdirSync(path);
  expect(await stat()).toMatchObject({ zone: 'private', entry: { kind: 'folder' } });
});

it('keeps answers about software for the job, and about the project for one part', async () => {
  const machines = await createMachines();
  const job = createJob(machines);
  const readBoth = async (): Promise<string[]> => {
    const { read } = await startPart(machines, job);
    return [await read('project/a.txt'), await read('bin/a.py')];
  };
  await readBoth();
  for (const name of ['project/a.txt', 'bin/a.py']) writeFileSync(join(machines.home, name), 'new');
  expect(await readBoth()).toEqual(['new', 'bin/a.py']);
});

it('forgets a folder of software on all nodes when a part falls back to change it', async () => {
  const machines = await createMachines();
  const writer = createJob(machines);
  const other = createJob(machines);
  const read = async (job: RemoteJob) => {
    const { revision, read } = await startPart(machines, job);
    return [revision, await read('bin/a.py')];
  };
  expect(await read(other)).toEqual([0, 'bin/a.py']);
  const { part } = await startPart(machines, writer);
  const path = join(machines.home, 'bin/b.py');
  await part.source.stat(path);
  part.source.fallBack({ kind: 'write', path });
  await flushPromises();
  expect(await read(other)).toEqual([1, 'bin/a.py']);
  // The local part makes its change later.
  writeFileSync(join(machines.home, 'bin/a.py'), 'new');
  await machines.restart();
  expect(await read(other)).toEqual([1, 'new']);
});

it('fetches no file that the items neither read nor name, and keeps only software after the job', async () => {
  const machines = await createMachines();
  const job = createJob(machines);
  const { part, read } = await startPart(machines, job, ['none']);
  const folder = join(machines.node, 'cache');
  const listCached = () =>
    readdirSync(folder)
      .flatMap((name) => (name === 'boot' ? [] : readFileSync(join(folder, name), 'utf8')))
      .sort();
  await part.source.list(machines.folder);
  for (const name of ['project/a.txt', 'bin/a.py']) await read(name);
  expect(listCached()).toEqual(['bin/a.py', 'bin/b.py', 'project/a.txt']);
  await machines.cache.removeScope(job.extents.prefixes[1]);
  expect(listCached()).toEqual(['bin/a.py', 'bin/b.py']);
  await read('project/a.txt');
  await ExtentCache.open(folder, 1e9, { monotonic: () => 0 });
  expect(listCached()).toEqual(['bin/a.py', 'bin/b.py']);
});

it('fetches nothing for a second job', async () => {
  const machines = await createMachines();
  const fetch = async (job: RemoteJob): Promise<number> => {
    const { read, part } = await startPart(machines, job, ['none']);
    for (const name of ['bin/a.py', 'bin/b.py']) await read(name);
    return part.fetchedBytes;
  };
  expect(await fetch(createJob(machines))).toBe(16);
  expect(await fetch(createJob(machines))).toBe(0);
  expect(await fetch(createJob(machines, 'bob'))).toBe(16);
});

it('never gives the profile of a program to another user', () => {
  const profiles = new Profiles();
  profiles.open('ann', 'p').readsItems = true;
  expect(profiles.open('ann', 'p').readsItems).toBe(true);
  expect(profiles.open('bob', 'p').readsItems).toBe(false);
});

it('needs two requests for a later part, and no guess about a private item counts', async () => {
  const machines = await createMachines();
  const job = createJob(machines);
  const first = await startPart(machines, job);
  await first.read('project/a.txt');
  await first.part.source.stat(join(machines.folder, 'a.out'));
  await first.part.source.readAttributes(machines.folder);
  await first.complete();
  await flushPromises();
  machines.asked.length = 0;
  const { part, read, write, complete } = await startPart(machines, job, ['b.txt', '../notes']);
  await part.source.stat(join(machines.folder, 'b.out'));
  await part.source.readAttributes(machines.folder);
  await write('b.out', Buffer.from(await read('project/b.txt')));
  await complete();
  expect(machines.asked).toEqual(['begin', 'end']);
  expect(readFileSync(join(machines.folder, 'b.out'), 'utf8')).toBe('project/b.txt');
});

it('asks for many items only if items have named files', async () => {
  const machines = await createMachines();
  const job = createJob(machines);
  const asked: boolean[] = [];
  const names = Array.from({ length: 100 }, (_, at) => `${at}.txt`);
  machines.before = async (request) => void (request.ask === 'begin' && asked.push(request.paths.length > 100));
  await (await startPart(machines, job, names)).part.source.stat(join(machines.folder, '7.txt'));
  await startPart(machines, job, names);
  expect(asked).toEqual([false, true]);
});

it('asks for the derived path of the first item in its first request, also in a large part', async () => {
  const machines = await createMachines();
  const job = createJob(machines);
  const first = await startPart(machines, job);
  await first.read('project/a.txt');
  await first.part.source.stat(join(machines.folder, 'a.out'));
  const names = Array.from({ length: 1_000 }, (_, at) => `${at}.txt`);
  const asked: string[] = [];
  machines.before = async (request) => void (request.ask === 'begin' && asked.push(...request.paths));
  await startPart(machines, job, names);
  expect(asked).toContain(join(machines.folder, '0.out'));
});

it('gets an input only once if several parts name it', async () => {
  const machines = await createMachines();
  const job = createJob(machines);
  const wanted: number[] = [];
  machines.before = async (request) => void (request.ask === 'begin' && wanted.push(request.inputs.length));
  for (const name of ['a.txt', 'b.txt', 'b.txt'])
    await (await startPart(machines, job, [name])).read(`project/${name}`);
  expect(wanted).toEqual([0, 1, 0]);
});

it('renews an old guess, so an item finds a file that has appeared since its part began', async () => {
  const machines = await createMachines();
  const job = createJob(machines);
  const flag = join(machines.folder, 'flag');
  await (await startPart(machines, job)).part.source.stat(flag);
  const { part, read } = await startPart(machines, job, ['b.txt']);
  await read('project/b.txt');
  writeFileSync(flag, '');
  (job.clock as FakeClock).advance(501);
  expect(await part.source.stat(flag)).toMatchObject({ entry: { kind: 'file' } });
});

it('fetches the input of a waiting part, which still sees a later change', async () => {
  const machines = await createMachines();
  const job = createJob(machines);
  await (await startPart(machines, job)).read('project/a.txt');
  const stored = new Promise((resolve) =>
    jest.spyOn(machines.cache, 'store').mockImplementationOnce(async (_, bytes) => resolve(String(bytes))),
  );
  prefetchInputs(job, [join(machines.folder, 'b.txt')], new AbortController().signal);
  expect(await stored).toBe('project/b.txt');
  writeFileSync(join(machines.folder, 'b.txt'), 'changed');
  expect(await (await startPart(machines, job, ['b.txt'])).read('project/b.txt')).toBe('changed');
});

it('sends no guess while the node has no part of the job', async () => {
  const machines = await createMachines();
  const job = createJob(machines);
  const { part } = await startPart(machines, job);
  const path = join(machines.home, 'bin/a.py');
  const { entry } = await part.source.stat(path);
  part.discard();
  job.extents.prefetch([{ path, entry: entry!, extent: 0 }], { isSoftware: true });
  await flushPromises();
  expect(job.extents.has({ path, entry: entry!, extent: 0 }, true)).toBe(false);
  await startPart(machines, job);
  expect(job.extents.has({ path, entry: entry!, extent: 0 }, true)).toBe(true);
});

it('kills the worker and commits nothing after a refusal', async () => {
  const machines = await createMachines();
  const { read, write, signal, complete } = await startPart(machines);
  await write('out', Buffer.from('x'));
  await read('notes').catch(() => undefined);
  expect(signal).toHaveBeenCalledWith('SIGKILL');
  await expect(complete()).rejects.toMatchObject({ topic: { kind: 'access' } });
  expect(readdirSync(machines.folder)).toEqual(['a.txt', 'b.txt']);
});

it('lets the other parts continue after a refusal, and names the path to the submitter', async () => {
  const machines = await createMachines();
  const job = createJob(machines);
  const refused = await startPart(machines, job);
  const running = await startPart(machines, job);
  await refused.read('notes').catch(() => undefined);
  await running.write('out', Buffer.from('x'));
  await running.complete();
  for (const { part } of [refused, running]) await part.requestHint();
  expect({ failure: refused.part.failure, calls: running.signal.mock.calls }).toMatchObject({
    failure: { failure: 'REMOTE_REFUSED' },
    calls: [],
  });
  expect(machines.asked.filter((ask) => ask === 'explain')).toEqual(['explain']);
  expect(machines.notes).toEqual([]);
});

it('starts no item while the submitter is asked, and reads the path in a new revision after the answer', async () => {
  let agree!: (answer: 'job') => void;
  const ask = () => new Promise<'job'>((resolve) => (agree = resolve));
  const machines = await createMachines({}, undefined, { ask, showHint: jest.fn() });
  const job = createJob(machines);
  const first = await startPart(machines, job);
  const late = await startPart(machines, job);
  const pending = { failure: 'ACCESS_PENDING' };
  for (const { read } of [first, late]) await read('notes').catch(() => undefined);
  expect(await first.part.requestHint()).toMatchObject(pending);
  await expect(startPart(machines, job)).rejects.toMatchObject(pending);

  agree('job');

  const { revision, read } = await startPart(machines, job);
  expect({ revision, text: await read('notes') }).toEqual({ revision: 1, text: 'notes' });
  expect(await late.part.requestHint()).toMatchObject(pending);
});

it('returns large files and many small ones, also if the service restarts meanwhile', async () => {
  const machines = await createMachines();
  const { write, complete } = await startPart(machines);
  const large = randomBytes(2_500_000);
  await write('large', large);
  for (let number = 0; number < 260; number += 1) await write(`${number}`, Buffer.alloc(number % 2));
  machines.before = async (request) => {
    if (request.ask !== 'stage' || request.step !== 2) return;
    machines.before = async () => undefined;
    await machines.restart();
  };
  await complete();
  expect(readFileSync(join(machines.folder, 'large')).equals(large)).toBe(true);
  expect(readdirSync(machines.folder)).toHaveLength(263);
});

it('permits the exclusive lock of a file only if an item names it', async () => {
  const machines = await createMachines();
  const naming = await startPart(machines);
  const other = await startPart(machines);
  await naming.write('a.txt', Buffer.from('edited'));
  await other.write('b.txt', Buffer.from('edited'));
  naming.locked.push(join(machines.folder, 'a.txt'));
  other.locked.push(join(machines.folder, 'b.txt'));
  await naming.complete();
  await expect(other.complete()).rejects.toThrow('an item locks b.txt');
  const read = (name: string): string => readFileSync(join(machines.folder, name), 'utf8');
  expect(['a.txt', 'b.txt'].map(read)).toEqual(['edited', 'project/b.txt']);
});

it('leaves a failure to a local node, unless the attempt is final', async () => {
  const machines = await createMachines();
  const trial = await startPart(machines);
  const final = await startPart(machines, undefined, [], 'final');
  await trial.write('of-trial', Buffer.of());
  await final.write('of-final', Buffer.of());
  await expect(trial.complete(failed)).rejects.toMatchObject({
    failure: 'REMOTE_FAILED',
    message: 'item 8 failed there: SIGILL',
    failed: { item: 7, message: 'SIGILL' },
  });
  await final.complete(failed);
  expect(readdirSync(machines.folder)).toEqual(['a.txt', 'b.txt', 'of-final']);
});

it('counts the failure of an item that has used the network, and leaves the job after three in a row', async () => {
  const machines = await createMachines();
  const job = createJob(machines);
  for (const name of ['1', '2', '3']) {
    const { useNetwork, write, complete } = await startPart(machines, job);
    useNetwork();
    await write(name, Buffer.of());
    await complete(failed);
  }
  expect(readdirSync(machines.folder)).toEqual(['1', '2', '3', 'a.txt', 'b.txt']);
  await expect(startPart(machines, job)).rejects.toThrow('3 items in a row have failed there');
});

it.each(['memory', 'processes'] as const)(
  'falls back after it has reached the limit of %s, although it succeeds',
  async (limit) => {
    const { hits, complete } = await startPart(await createMachines());
    hits[limit] = true;
    await expect(complete()).rejects.toThrow(`an item reaches the limit of ${limit}`);
  },
);

it('falls back after a doubt, unless the attempt is final', async () => {
  const machines = await createMachines();
  const trial = await startPart(machines);
  const final = await startPart(machines, undefined, [], 'final');
  for (const { part } of [trial, final]) part.requestFallback({ kind: 'unsupported', detail: 'prints' });
  await expect(trial.complete()).rejects.toMatchObject({ failure: 'REMOTE_REFUSED', message: 'an item prints' });
  await final.complete();
});

it('gives its mount the distance to the clock of the submitter', async () => {
  const machines = await createMachines();
  const job = createJob(machines);
  jest.spyOn(job.clock, 'now').mockReturnValue((job.clock.now() - 90_000) as never);
  expect((await startPart(machines, job)).source.clockOffsetMs).toBe(90_000);
});

it('counts as waiting while another part fetches the file that it needs', async () => {
  const machines = await createMachines();
  const job = createJob(machines);
  const first = await startPart(machines, job);
  const second = await startPart(machines, job);
  for (const { read } of [first, second]) await read('project/a.txt');
  const waiting: boolean[] = [];
  machines.before = () => flushPromises().then(() => void waiting.push(second.part.isWaiting));
  await Promise.all([first.read('bin/a.py'), second.read('bin/a.py')]);
  expect(new Set(waiting)).toEqual(new Set([true]));
  expect(second.part.isWaiting).toBe(false);
});

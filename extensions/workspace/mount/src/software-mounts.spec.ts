// @tier ci
// @needs system-python
import { mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import process from 'node:process';
import type { PathFacts, Zone } from '@das/contracts/file-protocol';
import { FakeClock, isRunning, until } from '@das/testing';
import { needs } from '@das/testing/run';
import { LocalSource } from './testing/local-source.js';
import { MountBench, python } from './testing/mount-bench.js';
import { type SoftwareUser, WorkerFilesLostError, type MountSource } from './ports.js';
import { softwareIdleMs } from './software-mount.js';
import { SoftwareMounts } from './software-mounts.js';

let bench: MountBench;
let mounts: SoftwareMounts;
let clock: FakeClock;
let tools: string;
/** The zones that differ from the bench, by the name of the file. */
let zones: Record<string, Zone>;

class User extends LocalSource implements SoftwareUser {
  part: MountSource | undefined = this;
  waits = 0;

  constructor() {
    super(bench.source.cache, (path) => zones[basename(path)] ?? bench.source.findZone(path));
  }

  override async stat(path: string): Promise<PathFacts> {
    const facts = await super.stat(path);
    return facts.entry && path.endsWith('/theirs') ? { ...facts, entry: { ...facts.entry, isForeign: true } } : facts;
  }

  override readAttributes = async () => [];

  waitFor(answer: Promise<unknown>): void {
    this.waits += 1;
    const end = (): number => (this.waits -= 1);
    void answer.then(end, end);
  }
}

function write(name: string, text: string, mode = 0o644): void {
  mkdirSync(dirname(join(tools, name)), { recursive: true });
  writeFileSync(join(tools, name), text, { mode });
}

async function start(job: string, { owner = 'ann', profile = 'p', revision = 0 } = {}) {
  const user = new User();
  const settings = { profile, sharedFolders: ['/usr', tools, '/missing'] };
  mounts.beginPart(job, revision);
  const joinSoftware = (plan: Parameters<SoftwareMounts['join']>[2]) =>
    mounts.join({ job, owner, settings }, user, plan);
  const shell = await bench.startShell({ source: user, joinSoftware });
  const end = (): Promise<unknown> => (shell.worker.signal('SIGKILL'), shell.worker.exited);
  return { ...shell, user, end };
}

const listStores = (): string[] => readdirSync(bench.scratch).filter((name) => name.endsWith('-software'));
const listKinds = ({ fallbacks }: User): string[] => [...new Set(fallbacks.map(({ kind }) => kind))];

/** Runs a job with one part. Returns its output, and the stores of the mounts that exist during it. */
async function runJob(job: string, line: string, options?: Parameters<typeof start>[1]) {
  const { run, mount, end, user } = await start(job, options);
  const output = await run(line);
  await mount.endPart();
  await end();
  const stores = listStores();
  const { keptCount } = mounts;
  mounts.release(job);
  await until(() => listStores().length < stores.length || mounts.keptCount > keptCount);
  return { output, stores, user };
}

function findDaemon(): number {
  const children = (pid: number): number[] =>
    (readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) ?? []).map(Number);
  return children(process.pid)
    .flatMap(children)
    .find((pid) => children(pid).some((init) => children(init).length === 0))!;
}

beforeEach(() => {
  needs('fuse', 'python');
  bench = new MountBench();
  clock = new FakeClock();
  zones = {};
  mounts = new SoftwareMounts(bench.getTemplate(), clock);
  tools = join(bench.home, 'tools');
  write('lib/a', 'old');
});
afterEach(async () => {
  await mounts?.close();
  expect(listStores()).toEqual([]);
  await bench?.close();
});

describe('the workers of a job', () => {
  it('share their software, but not their work', async () => {
    const [one, other] = await Promise.all([start('j'), start('j')]);
    const line = 'cat ../tools/lib/a; stat -c " %d %U" /usr ../tools';
    expect(await one.run(`echo x > new; ${line}`)).toMatch(/^old (\d+) ada\n \1 ada$/);
    expect(await other.run(`ls; ${line}`)).toBe(await one.run(line));
    expect([...one.user.fetched, ...other.user.fetched].filter((path) => path.endsWith('/lib/a:0'))).toHaveLength(1);
  });

  it.each([
    ['ln ../tools/lib/a here', ['unsupported']],
    ['ln -s $(realpath ../tools) t; ln t/lib/a here', ['unsupported']],
    ['ln -s ../tools/lib/a soft; ln -L soft here', ['unsupported']],
    ['echo > mine; cd ../tools/lib; ln "$OLDPWD/mine" .', ['unsupported']],
    [`echo > mine; ${python} -c 'import os; os.rename("mine", "../tools/mine")'`, ['unsupported']],
    ['mkdir d; ln -s ../tools/lib/a soft; mv soft d; echo > mine; ln mine d/; mv -T d e', []],
  ])('notice whether `%s` leaves a shared folder', async (line, kinds) => {
    const { run, user } = await start('j');
    await run(`{ ${line}; } 2>&1`);
    await until(() => user.fallbacks.length >= kinds.length);
    expect(listKinds(user)).toEqual(kinds);
  });

  it('get another mount for each 16 of them', async () => {
    const shells = await Promise.all(Array.from({ length: 17 }, () => start('j')));
    const devices = await Promise.all(shells.map(({ run }) => run('stat -c %d /usr')));
    expect(new Set(devices).size).toBe(2);
  });

  it('start a program without the daemon after the first part', async () => {
    const { run, mount } = await start('j');
    const line = 'cat ../tools/lib/a; ls ../tools/lib';
    const countReplies = () => /syscw: \d+/.exec(readFileSync(`/proc/${findDaemon()}/io`, 'utf8'))![0];
    await mount.endPart();
    for (let count = 0; count < 3; count += 1) await run(line);
    const before = countReplies();
    expect(await run(line)).toBe('olda');
    expect(countReplies()).toEqual(before);
  });

  it('wait together, and ask through another part if one has ended', async () => {
    const one = await start('j');
    const other = await start('j');
    let stop: (() => void) | undefined;
    one.user.beforeFetch = (path) => path.endsWith('/a') && new Promise((_, reject) => (stop = reject));
    const reading = other.run('cat ../tools/lib/a');
    await until(() => stop !== undefined);
    expect(other.user.waits).toBe(1);
    stop!();
    expect({ reading: await reading, waits: other.user.waits }).toEqual({ reading: 'old', waits: 0 });
  });

  it('are killed if no part can ask', async () => {
    const one = await start('j');
    const idle = await start('j');
    idle.user.part = undefined;
    one.user.beforeFetch = (path) => path.endsWith('/a') && Promise.reject(new Error('stopped'));
    void one.run('cat ../tools/lib/a');
    expect(await idle.worker.exited).toEqual({ code: null, signal: 'SIGKILL' });
  });

  it('can be killed while they wait between two parts', async () => {
    const { run, user, end } = await start('j');
    await run('cat /dev/null');
    user.part = undefined;
    void run('cat ../tools/lib/a');
    await until(() => user.waits > 0);
    await end();
  });

  it('end with their mount, and return no part', async () => {
    const { user, mount, worker } = await start('j');
    process.kill(findDaemon(), 'SIGKILL');
    await expect(mount.endPart()).rejects.toThrow(WorkerFilesLostError);
    await worker.exited;
    expect(user.fallbacks).toEqual([]);
  });

  it.each(['readable', 'private', 'work'] as const)('stop sharing after an answer of the zone %s', async (zone) => {
    zones = { a: zone };
    const { run, user, end } = await start('j');
    expect({
      run: await run('stat -c %s ../tools/lib/a'),
      fallbacks: user.fallbacks,
      beginPart: mounts.beginPart('j', 0),
    }).toEqual({ run: '3', fallbacks: [], beginPart: false });
    expect(await (await start('j')).run('stat -c %d . /usr | uniq | wc -l')).toBe('1');
    await end();
    await until(() => listStores().length === 0);
  });

  it('stop sharing in a new revision', async () => {
    await (await start('j')).end();
    expect(mounts.beginPart('j', 1)).toBe(false);
    await until(() => listStores().length === 0);
  });
});

describe.each([false, true])('a shared mount (after the first part: %s)', (isLater) => {
  const begin = async () => {
    const shell = await start('j');
    if (isLater) await shell.mount.endPart().then(() => shell.mount.beginPart());
    return shell;
  };

  it.each([
    ['echo x >> lib/a', 'write'],
    ['true > lib/a', 'write'],
    ['true > lib/new', 'write'],
    ['rm lib/a', 'write'],
    ['flock lib/a true', 'shared'],
    ['cat secret', 'read'],
    ['true > result', 'unsupported'],
  ])('makes all parts fall back after %s', async (line, kind) => {
    write('secret', 'x');
    zones = { secret: 'private', result: 'work' };
    const one = await begin();
    const other = await start('j');
    void one.run(`cd ../tools; ${line}`);
    await Promise.all([one.worker.exited, other.worker.exited]);
    expect(listKinds(one.user)).toEqual([kind]);
    expect(listKinds(other.user)).toEqual([kind]);
    expect(mounts.beginPart('j', 0)).toBe(false);
  });

  it.each([
    ['cp ../tools/theirs f', 'copies the mode of a file of another user'],
    ['cp input ../tools/__pycache__/; rm input', 'changes a cache, and also removes or overwrites a file'],
    ['true > ../tools/__pycache__/x; ln -s ../tools/__pycache__/x l', 'creates a link to a file that does not return'],
  ])('hides no loss from the part: %s', async (line, detail) => {
    write('theirs', 'text', 0o444);
    write('__pycache__/old', '');
    write('../project/input', 'only copy');
    const { run, mount, user } = await begin();
    expect(await run(line)).toBe('');
    await mount.endPart();
    expect(user.fallbacks).toMatchObject([{ detail }]);
  });

  it('keeps a removed file of a cache while it is open', async () => {
    const line =
      'cd ../tools; mkdir __pycache__; cd __pycache__; echo x > a; exec 7< a; rm a; cat <&7; flock -s ../lib/a ls';
    expect(await (await begin()).run(line)).toBe('x');
  });
});

it('a cache whose locks the first part has used keeps them', async () => {
  write('.lock', '');
  zones = { '.lock': 'cache' };
  const { run, mount, user } = await start('j');
  const line = 'flock ../tools/.lock flock -n ../tools/.lock true; echo $?; flock -w 60 ../tools/.lock echo free';
  expect(await run(line)).toBe('1\nfree');
  await mount.endPart();
  expect(await run(line)).toBe('1\nfree');
  expect(user.fallbacks).toEqual([]);
});

describe('the next job', () => {
  const line = 'cd ../tools; cat lib/a; test -e b && echo b; ls listed';
  beforeEach(() => write('listed/one', ''));

  it('gets the mount with all its content, although the home has changed', async () => {
    const first = await runJob('1', line);
    write('../other', '');
    const second = await runJob('2', line);
    expect({ output: second.output, stores: second.stores, fetched: second.user.fetched }).toEqual({
      output: 'oldone',
      stores: first.stores,
      fetched: ['/etc/ld.so.cache:0'],
    });
  });

  it.each([
    ['a changed file', () => write('lib/a', 'new'), 'newone'],
    ['a new file', () => write('b', ''), 'oldb\none'],
    ['a removed name', () => rmSync(join(tools, 'listed/one')), 'old'],
    ['a file of a listing', () => write('listed/one', 'longer'), 'oldone'],
    ['a zone', () => (zones = { b: 'cache' }), 'oldone'],
  ])('gets a new mount after %s', async (_, change, output) => {
    const { stores } = await runJob('1', line);
    change();
    expect(await (await start('2')).run(line)).toBe(output);
    await until(() => !listStores().includes(stores[0]!));
  });

  it.each([{ owner: 'bob' }, { profile: 'other' }])('gets a new mount for %j', async (options) => {
    await runJob('1', line);
    expect((await runJob('2', line, options)).stores).toHaveLength(2);
  });

  it('sees no discarded write', async () => {
    await runJob('1', 'mkdir ../tools/__pycache__');
    expect(listStores()).toEqual([]);
  });

  it('finds no mount after ten idle minutes', async () => {
    await runJob('1', line);
    const daemon = findDaemon();
    clock.advance(softwareIdleMs);
    await until(() => !isRunning(daemon) && listStores().length === 0);
  });
});

// @tier ci
import { once } from 'node:events';
import { chmodSync, existsSync, mkdirSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import {
  type Machine,
  HomeAccessError,
  HomeInUseError,
  getStateFile,
  identify,
  identifyMachine,
  lockHome,
  readState,
} from '@das/cluster-home';
import { parseNodeId } from '@das/kernel';
import { SystemClock, countCores, waitUntil } from '@das/platform/basics';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { startCluster } from './cluster.js';
import { type Cluster, StartAbortedError } from './cluster-handle.js';
import { type ClusterOptions, divideCores, divideGpus } from './cluster-options.js';
import { NodeProcess } from './node-process.js';

/** A program that replaces a node. It reports its environment in reply to every request, and exits when the supervisor disconnects. */
const program = `
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
let requests = 0;
const say = (notice) => new Promise((done) => process.send(notice, done));
process.on('disconnect', () => process.exit(1));
process.on('SIGTERM', () => process.exit(0));
if (process.env.FAKE === 'fails') { await say({ kind: 'failed', message: 'nats is unavailable' }); process.exit(1); }
if (process.env.FAKE === 'dies') { console.error('error: a readable line'); process.exit(1); }
const server = createServer((request, response) => {
  if (request.url === '/die') process.exit(3);
  if (request.url === '/refuse') return say({ kind: 'failed', message: 'revoked', isFinal: true }).then(() => process.exit(1));
  if (process.env.FAKE === 'waits') {
    response.statusCode = 503;
    // A second request shows that the supervisor has read the first response.
    if (++requests === 2) writeFileSync(process.env.FAKE_ASKED, '');
    return response.end(JSON.stringify({ ready: false, reasons: ['leader: none is known'] }));
  }
  response.end(JSON.stringify(process.env));
});
server.listen(Number(process.env.DAS_REST_PORT), '127.0.0.1', async () => {
  if (process.env.FAKE !== 'hangs') await say({ kind: 'started', rest: 'http://127.0.0.1:' + server.address().port });
});
`;

const clock = new SystemClock();
const readEnvironment = async (url: string | undefined): Promise<Record<string, string>> =>
  (await (await fetch(url ?? '')).json()) as Record<string, string>;
const become = (holds: () => Promise<boolean>) => waitUntil(holds, { clock, withinMs: 60_000 });

describe('a local cluster', () => {
  let folder: string;
  let running: Cluster[];
  beforeEach(() => {
    folder = createTestFolder();
    running = [];
    writeFileSync(join(folder, 'node.mjs'), program);
  });
  afterEach(async () => {
    await Promise.all(running.map((cluster) => cluster.stop()));
  });

  const options = (more: Partial<ClusterOptions> = {}): ClusterOptions => ({
    home: join(folder, 'home'),
    nodes: ['node-1', 'node-2'],
    natsUrl: 'nats://127.0.0.1:1',
    databaseUrl: 'postgres://u:secret@127.0.0.1:1/x',
    revive: false,
    env: { PATH: process.env['PATH'] },
    program: join(folder, 'node.mjs'),
    ...more,
  });
  const start = async (more: Partial<ClusterOptions> = {}): Promise<Cluster> => {
    const cluster = await startCluster(options(more));
    running.push(cluster);
    return cluster;
  };

  it('starts its nodes on different ports and gives each node its name', async () => {
    const { nodes, tokenFile } = await start({ split: true });
    const [first, second] = await Promise.all(nodes.map((node) => readEnvironment(node.rest)));
    expect(first?.['DAS_NODE']).toBe('node-1');
    expect(second?.['DAS_NODE']).toBe('node-2');
    expect(first).toMatchObject({ DAS_NODE_PROCESSES: 'split', DAS_TOKEN_FILE: tokenFile, DAS_BIND: '127.0.0.1' });
    expect(new Set(nodes.map((node) => node.rest)).size).toBe(2);
  });

  it('does not restart a node whose credential is refused', async () => {
    const node = (await start({ nodes: ['node-1'], revive: true })).getNode('node-1');
    await fetch(`${node.rest}/refuse`).catch(() => undefined);
    expect(await node.refusal).toMatchObject({ message: 'revoked' });
    expect({ state: node.state, pid: node.pid }).toEqual({ state: 'down', pid: 0 });
  });

  it('runs no results-store on nodes that join another cluster', async () => {
    const { nodes } = await start({ databaseUrl: 'none', nodes: ['far'] });
    const env = await readEnvironment(nodes[0]?.rest);
    expect(env['DAS_NODE_SERVICES']).not.toContain('results-store');
    expect(env['DAS_DATABASE_URL']).toBeUndefined();
  });

  it('makes token and state readable only for the owner, and writes no password to the state', async () => {
    const { home, tokenFile, token } = await start();
    expect([tokenFile, getStateFile(home)].map((file) => statSync(file).mode & 0o777)).toEqual([0o600, 0o600]);
    expect(readFileSync(tokenFile, 'utf8').trim()).toBe(token);
    expect(readFileSync(getStateFile(home), 'utf8')).not.toContain('secret');
    expect(await readState(home)).toMatchObject({ state: 'ready', supervisor: { pid: process.pid } });
  });

  it('keeps its token after a restart', async () => {
    const first = await start();
    await first.stop();
    expect((await start()).token).toBe(first.token);
  });

  it('keeps a given token only if the start succeeds', async () => {
    const right = 'r'.repeat(20);
    const wrong = 'w'.repeat(20);
    const file = join(folder, 'home', 'token');
    const fail = () => expect(start({ token: wrong, env: { FAKE: 'fails' } })).rejects.toThrow('did not start');
    await fail();
    expect(existsSync(file)).toBe(false);
    await (await start({ token: right })).stop();
    await fail();
    expect(readFileSync(file, 'utf8')).toBe(`${right}\n`);
    expect(statSync(file).mode & 0o777).toBe(0o600);
  });

  it('keeps its REST ports after a restart, and reports a port that another program uses', async () => {
    const first = await start();
    const { urls } = first;
    await first.stop();
    const second = await start();
    expect(second.urls).toEqual(urls);
    await second.stop();
    const other = createServer().listen(Number(new URL(urls[1]!).port), '127.0.0.1');
    await once(other, 'listening');
    try {
      const notes: string[] = [];
      const third = await start({ note: (line) => notes.push(line) });
      expect(third.urls[0] === urls[0]).toBe(true);
      expect(third.urls[1] === urls[1]).toBe(false);
      expect(notes).toEqual([
        expect.stringMatching(/^port \d+, which node-2 used before, is in use by another program/),
      ]);
    } finally {
      other.close();
    }
  });

  it('refuses a second cluster in the same home without disturbing the first', async () => {
    const { nodes } = await start();
    await expect(startCluster(options())).rejects.toThrow(HomeInUseError);
    expect((await readEnvironment(nodes[0]?.rest))['DAS_NODE']).toBe('node-1');
  });

  it('can run at the same time as a cluster in another home', async () => {
    const a = await start();
    const b = await start({ home: join(folder, 'other') });
    expect(new Set([...a.urls, ...b.urls]).size).toBe(4);
    expect(a.token).not.toBe(b.token);
  });

  it('takes over a home whose supervisor has exited', async () => {
    const first = await start();
    const stale = { ...(await readState(first.home)), supervisor: { pid: process.pid, started: '1' } };
    await first.stop();
    writeFileSync(getStateFile(first.home), JSON.stringify(stale));
    expect((await start()).urls).toHaveLength(2);
  });

  /** Leaves the state of a cluster that was started elsewhere. Its process IDs belong to running programs of this machine. */
  async function leaveState(machine: Partial<Machine>): Promise<string> {
    const first = await start();
    const state = { ...(await readState(first.home)), machine: { ...identifyMachine(), ...machine } };
    await first.stop();
    writeFileSync(getStateFile(first.home), JSON.stringify(state));
    return first.home;
  }
  const ambiguous: [string, Partial<Machine>][] = [
    ['an earlier boot', { boot: 'other' }],
    ['another container', { host: 'old', container: 'pid:[1]' }],
    ['a container of another boot', { host: 'old', boot: 'other', container: 'pid:[1]' }],
  ];

  it.each(ambiguous)('takes over a home with the state of %s, but only if it is not locked', async (_, machine) => {
    const release = lockHome(await leaveState(machine));
    await expect(start()).rejects.toThrow(/^the cluster of \S+ runs (on the machine|in the container) /);
    release?.();
    expect((await start()).urls).toHaveLength(2);
  });

  it('refuses the home of another machine, even without a lock, and deletes nothing', async () => {
    const home = await leaveState({ host: 'login-1', boot: 'other', container: undefined });
    mkdirSync(join(home, 'scratch/node-1'), { recursive: true });
    await expect(start({ nodes: ['far'] })).rejects.toMatchObject({
      message: expect.stringContaining('was started on the machine login-1'),
      hint: expect.stringContaining(`delete ${getStateFile(home)}`),
    });
    expect(readdirSync(join(home, 'scratch'))).toEqual(['node-1']);
    rmSync(getStateFile(home));
    expect((await start()).urls).toHaveLength(2);
  });

  it('refuses a second cluster while the state file of the first one is missing', async () => {
    rmSync(getStateFile((await start({ clock: new SteppedClock() })).home));
    await expect(start()).rejects.toThrow(HomeInUseError);
  });

  it('divides the cores among its nodes, unless DAS_SLOTS is set', async () => {
    const readSlots = async ({ urls }: Cluster) =>
      Promise.all(urls.map(async (url) => Number((await readEnvironment(url))['DAS_SLOTS'])));
    expect(await readSlots(await start())).toEqual([0, 1].map((i) => divideCores(countCores(), 2, i)));
    expect(await readSlots(await start({ home: join(folder, 'other'), env: { DAS_SLOTS: '7' } }))).toEqual([7, 7]);
    expect([128, 2].map((cores) => [0, 1, 2].map((index) => divideCores(cores, 3, index)))).toEqual([
      [43, 43, 42],
      [1, 1, 1],
    ]);
  });

  it('divides the GPUs among its nodes', async () => {
    const { urls } = await start({ env: { DAS_GPUS: '0,2,3' } });
    expect(await Promise.all(urls.map(async (url) => (await readEnvironment(url))['DAS_GPUS']))).toEqual(['0,2', '3']);
    expect([0, 1].map((index) => divideGpus([{ id: '5' }], 2, index))).toEqual(['5', 'none']);
  });

  it('restores its state file if another program deletes it', async () => {
    class FastClock extends SystemClock {
      override callEvery(_ms: number, fire: () => void) {
        return super.callEvery(5, fire);
      }
    }
    const { home } = await start({ clock: new FastClock() });
    rmSync(getStateFile(home));
    expect(await become(async () => (await readState(home)) !== undefined)).toBe(true);
    expect(await readState(home)).toMatchObject({ state: 'ready', supervisor: { pid: process.pid } });
  });

  it('refuses a home that other users can write', async () => {
    const home = join(folder, 'shared');
    mkdirSync(home);
    chmodSync(home, 0o777);
    await expect(startCluster(options({ home }))).rejects.toThrow(HomeAccessError);
    expect(readdirSync(home)).toEqual([]);
  });

  it('stops every process and deletes its state', async () => {
    const cluster = await start();
    const pids = cluster.nodes.map((node) => node.pid);
    await cluster.stop();
    expect(await Promise.all(pids.map(identify))).toEqual([undefined, undefined]);
    expect(await readState(cluster.home)).toBeUndefined();
  });

  it('keeps a killed node down, and restarts it on the same port', async () => {
    const { nodes } = await start();
    const node = nodes[1]!;
    const { pid, rest } = node;
    await node.kill('SIGKILL');
    expect(node.state).toBe('down');
    expect(await identify(pid)).toBeUndefined();
    await node.restart();
    expect({ state: node.state, rest: node.rest }).toEqual({ state: 'ready', rest });
    expect(node.pid).not.toBe(pid);
  });

  it('restarts a node that exited unexpectedly', async () => {
    const notes: string[] = [];
    const { nodes } = await start({ revive: true, note: (line) => notes.push(line) });
    const node = nodes[0]!;
    const { pid, rest } = node;
    await fetch(`${rest}/die`).catch(() => undefined);
    expect(await become(async () => node.state === 'ready' && node.pid !== pid)).toBe(true);
    expect((await readEnvironment(rest))['DAS_NODE']).toBe('node-1');
    await become(async () => notes.length > 1);
    expect(notes).toEqual(['node-1 exited unexpectedly (3); restarting it', 'node-1 is running again']);
  });

  it('does not restart a node that exited if `revive` is false', async () => {
    const { nodes } = await start();
    await fetch(`${nodes[0]?.rest}/die`).catch(() => undefined);
    expect(await become(async () => nodes[0]?.state === 'down')).toBe(true);
  });

  it.each([
    ['fails', /node-2 did not start: nats is unavailable/],
    ['dies', /node-2 did not start: error: a readable line/],
  ])('reports why a node did not start (%s), and stops the others', async (how, message) => {
    const nodeEnv = (name: string): Record<string, string> => (name === 'node-2' ? { FAKE: how } : {});
    await expect(startCluster(options({ nodeEnv }))).rejects.toThrow(message);
    expect(await readState(options().home)).toBeUndefined();
  });

  /** Starts a node that never becomes ready, and lets its time limit pass. */
  function startSlowNode(more: Partial<ClusterOptions> = {}): Promise<Cluster> {
    const asked = join(folder, 'asked');
    const overtime: (() => void)[] = [];
    class Hurried extends SystemClock {
      override callAfter(ms: number, ring: () => void) {
        return ms < 60_000 ? super.callAfter(ms, ring) : (overtime.push(ring), () => undefined);
      }
    }
    const nodeEnv = () => ({ FAKE: 'waits', FAKE_ASKED: asked });
    const starting = startCluster(options({ nodes: ['node-1'], nodeEnv, clock: new Hurried(), ...more }));
    void become(async () => existsSync(asked)).then(() => overtime.forEach((ring) => ring()));
    return starting;
  }

  it('reports what a node is waiting for if it does not become ready in time', async () => {
    await expect(startSlowNode()).rejects.toThrow('node-1 did not start: not ready after 600 s: leader: none is known');
  });

  it('notes what a slow start waits for, also in its state file', async () => {
    class Hurried extends SystemClock {
      override callEvery(ms: number, ring: () => void) {
        return super.callEvery(ms === 30_000 ? 20 : ms, ring);
      }
    }
    const abort = new AbortController();
    const nodeEnv = () => ({ FAKE: 'hangs' });
    const starting = startCluster(options({ nodeEnv, clock: new Hurried(), signal: abort.signal }));
    const awaited = 'waits for a node of this machine (node-1: its services have not started)';
    const isNoted = await become(async () => (await readState(options().home))?.startNote?.includes(awaited) === true);
    abort.abort();
    await expect(starting).rejects.toThrow(StartAbortedError);
    expect(isNoted).toBe(true);
  });

  it('keeps waiting for a slow node in a container', async () => {
    const abort = new AbortController();
    const note = (message: string): void => void (message.includes('still waiting') && abort.abort());
    const env = { ...options().env, DAS_CONNECT_TIMEOUT_MS: '0' };
    await expect(startSlowNode({ env, note, signal: abort.signal })).rejects.toThrow(StartAbortedError);
  });

  it('stops everything when its start is interrupted', async () => {
    const abort = new AbortController();
    const starting = startCluster(options({ nodeEnv: () => ({ FAKE: 'hangs' }), signal: abort.signal }));
    const pids = async () => (await readState(options().home))?.nodes.flatMap((node) => node.process?.pid ?? []) ?? [];
    expect(await become(async () => (await pids()).length === 2)).toBe(true);
    const started = await pids();
    abort.abort();
    await expect(starting).rejects.toThrow(StartAbortedError);
    expect(await Promise.all(started.map(identify))).toEqual([undefined, undefined]);
  });

  it('lists its nodes if a name is unknown', async () => {
    const cluster = await start();
    expect(() => cluster.getNode('node-9')).toThrow(/the nodes are node-1, node-2/);
  });
});

describe('a cluster with its own servers', () => {
  needs('nats', 'postgres');
  it('starts, restarts and stops NATS and Postgres', async () => {
    const folder = createTestFolder();
    writeFileSync(join(folder, 'node.mjs'), program);
    const home = join(folder, 'home');
    const env = { PATH: process.env['PATH'] };
    const cluster = await startCluster({
      home,
      nodes: ['node-1'],
      env,
      revive: true,
      program: join(folder, 'node.mjs'),
    });
    try {
      const nats = cluster.nats!;
      const postgres = cluster.postgres!;
      const before = [nats.pid ?? 0, postgres.pid ?? 0];
      await Promise.all([nats.restart(), postgres.restart()]);
      expect(await Promise.all(before.map(identify))).toEqual([undefined, undefined]);
      expect((await readEnvironment(cluster.urls[0]))['DAS_DATABASE_URL']).toBe(postgres.url);
      // A server that exits unexpectedly is restarted.
      const dead = nats.pid ?? 0;
      process.kill(dead, 'SIGKILL');
      expect(await become(async () => nats.pid !== undefined && nats.pid !== dead)).toBe(true);
      const last = [nats.pid ?? 0, postgres.pid ?? 0];
      await cluster.stop();
      expect(await Promise.all(last.map(identify))).toEqual([undefined, undefined]);
    } finally {
      await cluster.stop();
    }
  });
});

describe('a cluster that other machines can join', () => {
  needs('nats');
  it('keeps its NATS port after a restart, and does not start if another program uses the port', async () => {
    const folder = createTestFolder();
    writeFileSync(join(folder, 'node.mjs'), program);
    const start = () =>
      startCluster({
        home: join(folder, 'home'),
        nodes: ['node-1'],
        bind: '127.0.0.1',
        databaseUrl: 'none',
        env: { PATH: process.env['PATH'] },
        program: join(folder, 'node.mjs'),
      });
    const other = createServer();
    try {
      const first = await start();
      await first.stop();
      const second = await start();
      await second.stop();
      expect(second.natsUrl).toBe(first.natsUrl);
      const port = Number(new URL(first.natsUrl).port);
      await once(other.listen(port, '127.0.0.1'), 'listening');
      await expect(start()).rejects.toThrow(`port ${port}, which joined machines use to reach this cluster, is in use`);
    } finally {
      other.close();
    }
  });
});

/** A clock whose periodic timers fire only when the test calls `step`. */
class SteppedClock extends SystemClock {
  readonly #ticks = new Set<() => void>();

  override callEvery(_ms: number, tick: () => void): () => void {
    this.#ticks.add(tick);
    return () => void this.#ticks.delete(tick);
  }
  step(): void {
    for (const tick of [...this.#ticks]) tick();
  }
}

describe('a node that does not reply to its supervisor', () => {
  it('is killed and restarted', async () => {
    const folder = createTestFolder();
    writeFileSync(join(folder, 'node.mjs'), program);
    const stepped = new SteppedClock();
    const notes: string[] = [];
    const node = new NodeProcess({
      name: parseNodeId('node-1'),
      program: join(folder, 'node.mjs'),
      logFile: join(folder, 'log'),
      revive: true,
      createEnv: () => ({ DAS_REST_PORT: '0' }),
      clock: stepped,
      onChange: () => undefined,
      note: (message) => notes.push(message),
    });
    try {
      await node.start();
      const first = node.pid;
      for (let pings = 0; pings <= 6; pings += 1) stepped.step();
      const isBack = async (): Promise<boolean> => node.state === 'ready' && node.pid !== first;
      await become(isBack);
      expect(await isBack()).toBe(true);
      expect(notes[0]).toBe('node-1 has not replied for 30 s; killing it');
    } finally {
      await node.stop();
    }
  });
});

// @tier ci
import { existsSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { fork, spawn } from 'node:child_process';
import { once } from 'node:events';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { readState } from '@das/cluster-home';
import { type Cluster, startCluster } from '@das/supervisor';
import { until } from '@das/testing';
import { needs } from '@das/testing/run';

const program = process.env['DAS_NODE_PROGRAM'] ?? resolve(__dirname, '../dist/main.js');
const services = ['election', 'executor', 'job-splitter', 'membership', 'results-store', 'telemetry'];

describe('a built node', () => {
  let home: string;
  let cluster: Cluster | undefined;
  beforeEach(() => {
    // This test starts the compiled program in `dist`, because Jest compiles only the sources of this project, and a node consists of
    // several projects.
    if (!existsSync(program)) throw new Error('build first: npx tsc -b');
    home = mkdtempSync(join(tmpdir(), 'das-node-'));
  });
  afterEach(async () => {
    await cluster?.stop();
    cluster = undefined;
    rmSync(home, { recursive: true, force: true });
  });

  const env = { PATH: process.env['PATH'] };
  const start = async (split: boolean): Promise<Cluster> =>
    (cluster = await startCluster({ home, nodes: ['node-1'], split, revive: false, env }));
  const ready = async () => (await (await fetch(`${cluster?.urls[0]}/health/ready`)).json()) as { ready: boolean };
  const pidFiles = () => readdirSync(join(home, 'pids')).sort();

  it('runs its services in one process', async () => {
    needs('nats', 'postgres', 'python', 'bubblewrap');
    await start(false);
    expect(await ready()).toEqual({ ready: true, reasons: [] });
    expect(existsSync(join(home, 'pids'))).toBe(false);
  });

  it('starts its executor while Postgres starts, and stops if Postgres fails', async () => {
    needs('nats', 'python', 'bubblewrap');
    const bin = join(home, 'bin');
    const log = join(home, 'log', 'node-1.log');
    mkdirSync(bin);
    writeFileSync(join(bin, 'postgres'), '#!/bin/sh\necho 15', { mode: 0o755 });
    writeFileSync(
      join(bin, 'initdb'),
      `#!/bin/sh\nwhile [ -e ${bin}/hold ]; do sleep 0.1; done; echo no space >&2; exit 1`,
      { mode: 0o755 },
    );
    writeFileSync(join(bin, 'hold'), '');
    const starting = startCluster({ home, nodes: ['node-1'], program, env: { ...env, DAS_PG_BIN: bin } }).catch(String);
    const readLog = () => (existsSync(log) ? readFileSync(log, 'utf8') : '');
    await until(async () => readLog().includes('executor is up'), { everyMs: 50 });
    const pid = (await readState(home))?.nodes[0]?.process?.pid ?? 0;
    rmSync(join(bin, 'hold'));
    expect(await starting).toMatch(/^Error: initdb failed: .*no space/s);
    expect(() => process.kill(pid, 0)).toThrow();
    expect(readLog()).not.toContain('results-store');
  });

  it('runs each service in its own process, and restarts a killed one', async () => {
    needs('nats', 'postgres', 'python', 'bubblewrap');
    await start(true);
    expect(await ready()).toEqual({ ready: true, reasons: [] });
    expect(pidFiles()).toEqual(services.map((service) => `node-1-${service}.pid`));
    const pids = pidFiles().map((file) => Number(readFileSync(join(home, 'pids', file), 'utf8')));
    const splitter = join(home, 'pids', 'node-1-job-splitter.pid');
    const first = Number(readFileSync(splitter, 'utf8'));
    process.kill(first, 'SIGKILL');
    const isRestarted = async () =>
      (await ready().catch(() => ({ ready: false }))).ready && Number(readFileSync(splitter, 'utf8')) !== first;
    await until(isRestarted, { everyMs: 50 });
    expect(await ready()).toEqual({ ready: true, reasons: [] });
    await cluster?.stop();
    for (const pid of pids) expect(() => process.kill(pid, 0)).toThrow();
  });

  it('replies to pings of its supervisor', async () => {
    const nats = { DAS_NATS_URL: 'nats://127.0.0.1:1', DAS_CONNECT_TIMEOUT_MS: '300', DAS_NATS_TOKEN: 'x' };
    const child = fork(program, {
      env: { ...env, ...nats, DAS_NODE: 'node-1', DAS_HOME: home, DAS_TOKEN: 'x'.repeat(20) },
      silent: true,
    });
    const exited = once(child, 'close');
    const messages: unknown[] = [];
    child.on('message', (message) => messages.push(message));
    child.send({ kind: 'ping' });
    await exited;
    expect(messages).toContainEqual({ kind: 'pong' });
  });

  it('reports why it waits if its start has no time limit', async () => {
    const nats = { DAS_NATS_URL: 'nats://127.0.0.1:1', DAS_CONNECT_TIMEOUT_MS: '0', DAS_NATS_TOKEN: 'x' };
    const child = spawn(process.execPath, [program], {
      env: { ...env, ...nats, DAS_NODE: 'node-1', DAS_HOME: home, DAS_TOKEN: 'x'.repeat(20) },
    });
    let log = '';
    for await (const chunk of child.stderr) if ((log += String(chunk)).includes('trying again')) child.kill('SIGKILL');
    expect(log).toMatch(/NATS does not reply: .*; trying again/);
  });

  it.each([
    [{ DAS_NODE: 'a.b' }, 2, /^error: .*DAS_NODE/],
    [{ DAS_NODE_SERVICES: 'gateway' }, 2, /^error: DAS_NODE_SERVICES/],
    [
      { DAS_NATS_URL: 'nats://127.0.0.1:1', DAS_CONNECT_TIMEOUT_MS: '300' },
      1,
      /^error: .*could not start: .*127\.0\.0\.1:1/,
    ],
  ])(
    'reports in one line why it cannot start: %p',
    async (more, code, reason) => {
      const child = spawn(process.execPath, [program], {
        env: { ...env, DAS_NODE: 'node-1', DAS_HOME: home, DAS_TOKEN: 'x'.repeat(20), DAS_NATS_TOKEN: 'x', ...more },
        stdio: ['ignore', 'pipe', 'pipe'],
      });
      const [out, err, [exit]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'exit')]);
      const readable = err.split('\n').filter((line) => line !== '' && !line.startsWith('{'));
      expect({ exit, out, readable }).toEqual({ exit: code, out: '', readable: [expect.stringMatching(reason)] });
    },
    30_000,
  );
});

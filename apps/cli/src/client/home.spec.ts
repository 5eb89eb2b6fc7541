// @tier ci
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, existsSync, mkdirSync, realpathSync, statSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { dirname, join } from 'node:path';
import {
  HomeAccessError,
  getJoinHome,
  identify,
  identifyMachine,
  resolveEndpoint,
  resolveHome,
} from '@das/cluster-home';
import { createTestFolder } from '@das/testing/folder';
import { StubCluster } from '../testing/stub-cluster.js';

describe('the home of a command', () => {
  let root: string;
  beforeEach(() => (root = realpathSync(createTestFolder())));
  afterEach(() => {
    jest.restoreAllMocks();
  });

  const createFolder = (...names: string[]): string => {
    const path = join(root, ...names);
    mkdirSync(path, { recursive: true, mode: 0o755 });
    return path;
  };

  it('is the folder of this host in the state of the user, also if the current folder or its parent has a .das', () => {
    createFolder('.das');
    const cwd = dirname(createFolder('download', '.das'));
    const find = (XDG_STATE_HOME?: string) => resolveHome({}, { env: { HOME: root, XDG_STATE_HOME }, cwd });
    expect([find(), find('relative')]).toEqual(Array(2).fill(join(root, '.local/state/das', hostname())));
    expect(find(join(root, 'state'))).toBe(join(root, 'state/das', hostname()));
  });

  it('is the folder of --home, else of DAS_HOME', () => {
    const env = { DAS_HOME: 'other' };
    expect(resolveHome({}, { env, cwd: root })).toBe(join(root, 'other'));
    expect(resolveHome({ home: '/named' }, { env, cwd: root })).toBe('/named');
  });

  it('never belongs to another user', () => {
    const home = createFolder('home');
    jest.spyOn(process, 'getuid').mockReturnValue(statSync(home).uid + 1);
    expect(() => resolveHome({ home }, { env: {}, cwd: root })).toThrow(HomeAccessError);
  });

  it('is not read if the address and the token are given', async () => {
    chmodSync(createFolder('home'), 0o777);
    const env = { DAS_HOME: 'home', DAS_URL: 'http://127.0.0.1:1', DAS_TOKEN: 'mine' };
    expect(await resolveEndpoint({}, { env, cwd: root })).toMatchObject({ token: 'mine' });
    await expect(resolveEndpoint({}, { env: { ...env, DAS_URL: '' }, cwd: root })).rejects.toThrow(HomeAccessError);
  });
});

describe('a home that other users can write to', () => {
  const stub = StubCluster.forTests();
  let victim: ChildProcess;
  beforeEach(async () => {
    victim = spawn('sleep', ['60']);
    await once(victim, 'spawn');
    const home = join(stub.cwd, 'home');
    mkdirSync(home);
    const process = await identify(victim.pid ?? 0);
    const nodes = [{ name: 'node-1', rest: stub.url, state: 'ready', process }];
    const state = { version: 1, state: 'ready', supervisor: process, tokenFile: join(home, 'token'), nodes };
    writeFileSync(join(home, 'cluster.json'), JSON.stringify({ ...state, machine: identifyMachine() }));
    chmodSync(home, 0o777);
  });
  afterEach(async () => {
    const exited = once(victim, 'exit');
    victim.kill('SIGKILL');
    await exited;
  });

  it.each([
    ['jobs'],
    ['run', 'job.py', '--range', '0:3'],
    ['nodes'],
    ['status'],
    ['nodes', '--wide'],
    ['up'],
    ['up', '--detach'],
    ['join'],
    ['down'],
  ])('is rejected by `das %s`, which sends no token and signals no process', async (...args) => {
    const { code, err } = await stub.das(args, { DAS_TOKEN: 'secret' });
    expect({ code, err }).toEqual({
      code: 1,
      err: expect.stringMatching(/^error: other users can write to .*\/home.*\n {2}hint: .*chmod/),
    });
    expect(stub.requests).toEqual([]);
    expect(victim.exitCode ?? victim.signalCode).toBeNull();
  });

  it('is reported by `das doctor`, which does not use the home', async () => {
    const { code, out } = await stub.das(['doctor'], { DAS_TOKEN: 'secret', PATH: '/usr/bin' });
    expect({ code, out }).toEqual({
      code: 1,
      out: expect.stringMatching(/^fault {4}home: other users can write to /m),
    });
    expect(out).toMatch(/^\w+ +python: 3\./m);
    expect(stub.requests).toEqual([]);
  });

  it('does not prevent `das doctor` and `das status` if the address and the token are given', async () => {
    stub.routes['GET /health/ready'] = (_, response) => response.end('{}');
    stub.routes['GET /v1/leader'] = (_, response) => response.end('{"leader":"node-1","term":1}');
    stub.routes['GET /v1/jobs?*'] = (_, response) => response.end('{"rows":[]}');
    stub.routes['GET /v1/session'] = (_, response) => response.end('{"scopes":["admin"]}');
    const env = { DAS_URL: stub.url, DAS_TOKEN: 'secret' };
    expect((await stub.das(['doctor'], env)).out).toMatch(/^ok {7}cluster: 0 of 0 nodes alive, leader node-1$/m);
    expect(await stub.das(['status'], env)).toMatchObject({ code: 0, out: expect.stringContaining('0 running') });
  });
});

describe('a home whose cluster runs on another machine', () => {
  const stub = StubCluster.forTests();
  let stateFile: string;
  beforeEach(() => {
    const home = join(stub.cwd, 'home');
    mkdirSync(home, { mode: 0o711 });
    const nodes = [{ name: 'node-1', rest: stub.url, state: 'ready' }];
    const machine = { host: 'login-1', boot: 'other' };
    const supervisor = { pid: 1, started: '1' };
    stateFile = join(home, 'cluster.json');
    writeFileSync(stateFile, JSON.stringify({ version: 1, state: 'ready', machine, supervisor, tokenFile: '', nodes }));
  });

  it.each([['up'], ['up', '--detach'], ['down'], ['status'], ['jobs'], ['doctor']])(
    'is refused by `das %s`, which names that machine',
    async (...args) => {
      const { code, out, err } = await stub.das(args, { DAS_TOKEN: 'secret' });
      expect(code).toBe(1);
      expect(out + err).toEqual(expect.stringContaining('was started on the machine login-1'));
      expect(stub.requests).toEqual([]);
      expect(existsSync(stateFile)).toBe(true);
    },
  );

  it('gives `das join` one home for each host, and the home itself in a container', () => {
    expect(getJoinHome('/h', { host: 'n1' })).toBe('/h/hosts/n1');
    expect(getJoinHome('/h', { host: 'n1', container: 'pid:[1]' })).toBe('/h');
  });
});

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { getJoinHome, identifyMachine, updateHomeRecord } from '@das/cluster-home';
import { closeTestServers } from '@das/testing/http';
import { StubCluster, newEndedEvent, progress, sse, view } from './testing/stub-cluster.js';

describe('das', () => {
  const stub = StubCluster.forTests();
  let { cwd, routes, uploads } = stub;
  beforeEach(() => ({ cwd, routes, uploads } = stub));
  const das: StubCluster['das'] = (...given) => stub.das(...given);

  it('runs a job, and prints results to standard output and progress to standard error', async () => {
    const { code, out, err } = await das([
      'run',
      'job.py',
      '--range',
      '0:3',
      '--param',
      'n=5',
      '--set',
      'progress-timeout=2s',
      '--tolerate',
      '5%',
    ]);
    expect({ code, out }).toEqual({ code: 0, out: '1\n2\n3\n' });
    expect(err).toBe('job j-1 succeeded in 1.2 s: 3 items\n');
    expect(uploads[0]).toContain('{"tolerate":"5%","timeoutMs":2000,"params":{"n":5},"input":{"range":[0,3]},');
    expect(uploads[0]).toContain('name="code"; filename="job.py"');
  });

  it('streams items from standard input', async () => {
    expect((await das(['run', 'job.py', '--input', '-'])).code).toBe(0);
    expect(uploads[0]).toMatch(/name="input"[^{]*\{"a":1\}\n\r\n--/);
    expect(uploads[0]).toContain('"input":{"format":"auto"}');
  });

  it('accepts several files after --input, because a shell expands patterns, and prints the input format', async () => {
    for (const name of ['a', 'b', 'c']) writeFileSync(join(cwd, name), `{"n":"${name}"}\n`);
    const accept = routes['POST /v1/jobs']!;
    routes['POST /v1/jobs'] = (request, response) => {
      const end = response.end.bind(response);
      response.end = ((body: string) =>
        end(JSON.stringify({ ...JSON.parse(body), input: 'JSON lines of 3 files' }))) as typeof response.end;
      accept(request, response);
    };
    const { code, err } = await das(['run', 'job.py', '--input', 'a', 'b', 'c', '--retries', '1']);
    expect({ code, err }).toEqual({ code: 0, err: expect.stringContaining('3 items: JSON lines of 3 files\n') });
    expect(uploads[0]).toMatch(/filename="a"[^]*\{"n":"a"\}\n[^]*filename="b"[^]*\{"n":"b"\}\n[^]*\{"n":"c"\}\n/);
  });

  it('sends piped input if the script needs items', async () => {
    stub.piped = '{"piped":1}\n';
    const accept = routes['POST /v1/jobs']!;
    routes['POST /v1/jobs'] = (request, response) => {
      routes['POST /v1/jobs'] = accept;
      const problem = { type: 't', title: 't', status: 400, detail: 'no items', code: 'INPUT_MISSING' };
      request.resume().once('end', () => response.writeHead(400).end(JSON.stringify(problem)));
    };
    expect((await das(['run', 'job.py'])).code).toBe(0);
    expect(uploads[0]).toContain('{"piped":1}');
  });

  it('writes the result to a file', async () => {
    const { code, out } = await das(['run', 'job.py', '--range', '0:3', '--output', 'r.ndjson']);
    expect(code).toBe(0);
    expect(out).toBe('');
    expect(readFileSync(join(cwd, 'r.ndjson'), 'utf8')).toBe('1\n2\n3\n');
  });

  it('does not submit a job if the result could not be written', async () => {
    const { code, err } = await das(['run', 'job.py', '--range', '0:3', '--output', 'no/such/folder/x']);
    expect({ code, err }).toEqual({
      code: 1,
      err: 'error: no/such/folder/x cannot be written (its folder does not exist)\n',
    });
    expect(uploads).toEqual([]);
  });

  it('submits a job and exits with --detach', async () => {
    expect(await das(['run', 'job.py', '--range', '0:3', '--detach'])).toMatchObject({
      code: 0,
      out: 'j-1\n',
      err: '',
    });
  });

  it('prints everything as JSON with --json', async () => {
    const { out, err } = await das(['run', 'job.py', '--range', '0:3', '--json']);
    const lines = err
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as object);
    expect(out).toBe('1\n2\n3\n');
    expect(lines).toEqual([progress, newEndedEvent('succeeded'), view('succeeded')]);
    expect(JSON.parse((await das(['job', 'j-1', '--json'])).out)).toEqual(view('succeeded'));
  });

  it('prints why a job failed, and exits with 1', async () => {
    const failure = {
      code: 'X',
      message: 'boom',
      item: 4711,
      itemText: '"x"',
      traceback: 'Traceback\n  line 1',
      node: 'node-2',
      part: 'map:0-9',
    };
    routes['GET /v1/jobs/j-1/events'] = (_, response) => response.end(sse(newEndedEvent('failed')));
    routes['GET /v1/jobs/j-1'] = (_, response) => response.end(JSON.stringify(view('failed', { failure })));
    const { code, out, err } = await das(['run', 'job.py', '--range', '0:3']);
    expect({ code, out }).toEqual({ code: 1, out: '' });
    expect(err).toContain(
      'error: job j-1 failed in 1.2 s\n  boom\n  at: item 4712, on node-2\n  item: "x"\n    Traceback\n',
    );
  });

  it('closes its connection after an early refusal, so that the process can end', async () => {
    const closed = Promise.withResolvers<unknown>();
    routes['POST /v1/jobs'] = (request, response) => {
      // Only the client can close this connection.
      request.socket.on('close', closed.resolve).setTimeout(0);
      request.socket.setTimeout = () => request.socket;
      request.resume();
      response.writeHead(413).end('{}');
    };
    writeFileSync(join(cwd, 'big.ndjson'), 'x'.repeat(30_000_000));
    await das(['run', 'job.py', '--input', 'big.ndjson']);
    await expect(closed.promise).resolves.toBeDefined();
  });

  it('prints an error response that arrives while the input is still being sent, and exits with 2', async () => {
    const problem = {
      type: 't',
      title: 't',
      status: 400,
      detail: 'line 1 is not JSON',
      code: 'INPUT_NOT_JSON',
      field: 'input',
      expected: 'JSON',
      line: 1,
    };
    routes['POST /v1/jobs'] = (request, response) => {
      request.resume();
      response.writeHead(400).end(JSON.stringify(problem));
    };
    writeFileSync(join(cwd, 'big.ndjson'), 'x'.repeat(30_000_000));
    const { code, err } = await das(['run', 'job.py', '--input', 'big.ndjson']);
    expect({ code, err }).toEqual({
      code: 2,
      err: 'error: line 1 is not JSON\n  field: --input\n  expected: JSON\n  line: 1\n',
    });
    expect(JSON.parse((await das(['run', 'job.py', '--input', 'big.ndjson', '--json'])).err)).toMatchObject({
      error: { line: 1 },
    });
  });

  it.each([
    [['run', 'nope.py'], /error: there is no file nope\.py/],
    [['run', 'job.py', '--retries', '-1'], /--retries/],
    [['run', 'job.py', '--input', 'nope'], /there is no .*nope/],
    [['run', 'job.py', '--input', '-', '--range', '0:1'], /--input and --range/],
    [['run', 'job.py', '--format', 'lines'], /--format requires --input/],
    [['run', 'job.py', '--range', '0:1', '--header', 'off'], /--header requires --input/],
    [['run', 'job.py', '--what'], /unknown option '--what'/],
    [['run'], /no script or command specified/],
    [['job', 'set', 'j-1', 'rate=5'], /field: rate/],
    [['fly'], /unknown command/],
    [['up', '--nodes', '0'], /--nodes/],
    [['up', '--detach', '--nodes', '0'], /--nodes/],
    [['up', '--bind', 'nonsense'], /"nonsense" is not an address of this machine/],
    [['up', '--port', '65530', '--nodes', '9'], /9 ports starting at 65530 would exceed/],
    [
      ['up', '--nodes', '3', '--port', '23450', '--nats-port', '23452'],
      /port 23452 is selected by both --port and --nats-port[^]*field: --nats-port/,
    ],
    [['run', 'job.py', '--input', 'job.json', '--format', 'files'], /use --files instead of --input/],
    [['join', 'nowhere', 'das_x'], /https:\/\/host:port/],
    [['join', 'https://h:1'], /invitation is missing[^]*das node invite/],
    [['join', 'https://h:1', 'das_secret'], /^error: the invitation is incomplete(?![^]*das_secret)/],
  ])('rejects %p with exit code 2 and the reason', async (args, reason) => {
    writeFileSync(join(cwd, 'job.json'), '[1]');
    const { code, out, err } = await das(args);
    expect({ code, out }).toEqual({ code: 2, out: '' });
    expect(err).toMatch(reason);
    expect(err).not.toMatch(/ at .*\.ts/);
  });

  it('reports a port that is in use, and the option that selects it, before any server starts', async () => {
    const { port } = new URL(stub.url);
    const { code, err } = await das(['up', '--nats-port', port], {});
    expect({ code, err }).toEqual({
      code: 2,
      err: expect.stringContaining(`port ${port} is in use\n  field: --nats-port`),
    });
    expect(err).not.toContain('starting');
  });

  it('prints logs as text, or as one object per line with --json', async () => {
    routes['GET /v1/jobs/j-1/logs'] = (_, response) => response.end('[node-1 items 0-2] [x] y\n[node-1 items 0-2] \n');
    expect((await das(['logs', 'j-1'])).out).toBe('[node-1 items 0-2] [x] y\n[node-1 items 0-2] \n');
    expect((await das(['logs', 'j-1', '--json'])).out).toBe(
      '{"node":"node-1","source":"items 0-2","line":"[x] y"}\n{"node":"node-1","source":"items 0-2","line":""}\n',
    );
  });

  it('explains how to start or find a cluster if none responds', async () => {
    expect(await das(['jobs'], {})).toEqual({
      code: 1,
      out: '',
      err: `error: no cluster runs in ${cwd}/home; start it with \`das --home ${cwd}/home up\`\n`,
    });
    closeTestServers();
    expect((await das(['jobs'])).err).toContain(`no cluster at ${stub.url} (connection refused)`);
    expect((await das(['jobs'], { DAS_URL: 'nonsense' })).code).toBe(2);
  });

  it('quotes a home with a space in the suggested command', async () => {
    expect((await das(['nodes'], { DAS_HOME: 'my home' })).err).toContain(`\`das --home '${cwd}/my home' up\``);
  });

  it('suggests the command that started this machine the last time', async () => {
    const home = join(cwd, 'das', hostname());
    const readError = async () => (await das(['nodes'], { DAS_HOME: '', XDG_STATE_HOME: cwd })).err;
    await updateHomeRecord(home, { up: { options: { bind: '192.0.2.1' }, settings: {} } });
    expect(await readError()).toBe('error: no cluster runs on this machine; start it again with `das up`\n');
    await updateHomeRecord(getJoinHome(home), { join: { options: {}, settings: {} } });
    expect(await readError()).toContain('join the cluster again with `das join --detach`');
  });

  it('refuses the URL of a node with a password, and does not print it', async () => {
    const { code, err } = await das(['jobs'], { DAS_URL: 'http://anna:hush@127.0.0.1:1', DAS_TOKEN: 't' });
    expect({ code, err }).toEqual({ code: 2, err: expect.not.stringContaining('hush') });
  });

  it('names the home of a cluster that no longer responds', async () => {
    const home = join(cwd, 'home');
    mkdirSync(home);
    const process = { pid: 1, started: '' };
    const nodes = [{ name: 'node-1', rest: stub.url, state: 'ready', process }];
    const state = { version: 1, state: 'ready', supervisor: process, tokenFile: join(home, 'token'), nodes };
    writeFileSync(join(home, 'cluster.json'), JSON.stringify({ ...state, machine: identifyMachine() }));
    closeTestServers();
    expect((await das(['jobs'], {})).err).toBe(
      `error: the cluster of ${home} does not respond at ${stub.url} (connection refused); start it again with \`das --home ${home} up\`\n`,
    );
  });

  it('reports the Python interpreter of the executor, and warns if the shell uses another one', async () => {
    const bin = join(cwd, 'bin');
    mkdirSync(bin);
    // The executor calls Python with the option `-I`, and this fake `python3` then fails. Without the option, it works. So the shell can
    // use this interpreter, but scripts cannot.
    writeFileSync(join(bin, 'python3'), '#!/bin/sh\n[ "$1" = -I ] && exit 1\necho /mine/python3\n', { mode: 0o755 });
    const findings = async (env: Record<string, string>) =>
      JSON.parse((await das(['doctor', '--json'], { ...env, DAS_URL: stub.url })).out) as { what: string }[];
    const python = async (env: Record<string, string>) =>
      (await findings(env)).find(({ what }) => what === 'python') as unknown;
    expect(await python({ PATH: `${bin}:/usr/bin` })).toMatchObject({
      level: 'warning',
      message: expect.stringMatching(/^3\.\d+\.\d+ \/usr\S+ runs scripts, not \/mine\/python3/),
    });
    expect(await python({ DAS_PYTHON: join(bin, 'python3') })).toMatchObject({
      level: 'fault',
      message: expect.stringMatching(/bin\/python3: (exit code 1|cannot be accessed)/),
    });
  });

  it('exits with 1 for an unknown job', async () => {
    expect(await das(['job', 'x'])).toMatchObject({ code: 1, err: 'error: no /v1/jobs/x\n' });
  });

  it('exits with 0 if `das down` finds no running cluster', async () => {
    expect(await das(['down'])).toMatchObject({ code: 0, out: expect.stringContaining('no cluster runs in') });
  });

  it('prints its help and version', async () => {
    const help = await das(['run', '--help']);
    expect({ code: help.code, out: help.out }).toEqual({ code: 0, out: expect.stringContaining('items-per-part') });
    expect((await das(['--version'])).out).toMatch(/^\d+\.\d+\.\d+/);
  });

  it('prints the past events of a running job, and all events of an ended one', async () => {
    expect((await das(['job', 'events', 'j-1'])).out.trim().split('\n')).toEqual([
      '1970-01-01T00:00:00.001Z  j-1  progress  1/3 items (33 %), 2 running, ETA 0.9 s',
      '1970-01-01T00:00:00.002Z  j-1  state     succeeded',
    ]);
    routes['GET /v1/jobs/j-1/events?follow=0'] = (_, response) => response.end(sse(progress));
    routes['GET /v1/jobs/j-1'] = (_, response) => response.end(JSON.stringify(view('running')));
    expect(JSON.parse((await das(['job', 'events', 'j-1', '--json'])).out)).toEqual(progress);
  });
});

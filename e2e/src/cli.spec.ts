import { spawn } from 'node:child_process';
import { chmod, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { readState } from '@das/supervisor';
import { createTestFolder } from '@das/testing/folder';
import { type Ended, type StartOptions, openShell, startProgram, withoutWaitNotes } from './command-line.js';
import { dasProgram, lines, repository, sleepy, clusterForTests, until, parseLines } from './harness.js';

const folder = createTestFolder();
const running = clusterForTests({ nodes: 2 });
const shell = openShell(running, folder);

const start = (command: readonly string[], options?: StartOptions) => startProgram(running, folder, command, options);
const das = (args: readonly string[], input = '', env: Record<string, string> = {}): Promise<Ended> =>
  start([process.execPath, dasProgram, ...args], { input, env }).ended;
const file = async (name: string, text: string): Promise<string> => {
  await writeFile(join(folder, name), text);
  return name;
};

describe('das run', () => {
  it('writes results to stdout, everything else to stderr, and exits with 0', async () => {
    await file('square.py', 'def map(n):\n    return n * n\n');
    const { code, stdout, stderr } = await das(['run', 'square.py', '--range', '0:1000']);
    expect(stdout).toBe(Array.from({ length: 1_000 }, (_, n) => `${n * n}\n`).join(''));
    expect(stderr).toContain('succeeded');
    expect(code).toBe(0);
  });

  it('reports no error if the reader of its results closes the pipe early', async () => {
    await file('wide.py', 'def map(n):\n    return "x" * 100\n');
    const { code, stdout, stderr } = await shell('set -o pipefail; das run wide.py --range 0:50000 | head -2');
    expect([code, stdout]).toEqual([0, `"${'x'.repeat(100)}"\n`.repeat(2)]);
    expect(stderr).toMatch(/succeeded in .*: 50,000 items\n$/);
    expect(stderr).not.toMatch(/error|warning|EPIPE/i);
    const whole = await shell('das results last | wc -l');
    expect([whole.stdout.trim(), withoutWaitNotes(whole.stderr)]).toEqual(['50000', '']);
  });

  it('reads NDJSON from stdin, lines from a text file, and files from a folder', async () => {
    await file('echo.py', 'def map(item):\n    return item\n');
    expect((await das(['run', 'echo.py', '--input', '-'], '{"a":1}\n[2]\n')).stdout).toBe(
      '{"a": 1}\n[2]\n'.replaceAll(': ', ':').replaceAll(', ', ','),
    );
    await file('words.txt', 'alpha\n"beta"\n');
    expect((await das(['run', 'echo.py', '--input', 'words.txt'])).stdout).toBe('"alpha"\n"\\"beta\\""\n');
    await file('names.py', 'def map(item):\n    return item["name"].split("/")[-1]\n');
    const named = (await das(['run', 'names.py', '--input', join(repository, 'examples/word-count/corpus')])).stdout;
    expect(named.split('\n')).toHaveLength(122);
  });

  it('runs every example', async () => {
    const example = (path: string): string => join(repository, 'examples', path);
    const pi = await das(['run', example('monte-carlo-pi/pi.py'), '--range', '0:20', '--param', 'samples=20000']);
    expect(pi.stdout).toMatch(/3\.1[34]/);
    const primes = await das(['run', example('main-only/primes.py')]);
    expect(JSON.parse(primes.stdout)).toMatchObject({ count: 78_498, largest: 999_983 });
    const count = await das(['run', example('word-count/word_count.py'), '--input', example('word-count/corpus')]);
    expect(count.stdout).toContain('{"key":"the","value":105618}');
  });

  it('queries a remote DAS server once and ranks the results', async () => {
    const server = spawn(process.execPath, [join(repository, 'examples/das-server/dist/main.js'), '--port', '0'], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    try {
      const url = await new Promise<string>((found) => {
        server.stdout.on('data', (chunk) => {
          const match = /http:\/\/[\d.]+:\d+/.exec(String(chunk));
          if (match) found(match[0]);
        });
      });
      const script = join(repository, 'examples/das-quality/das_quality.py');
      const refused = await das(['run', script]);
      expect([refused.code, refused.stderr]).toEqual([2, expect.stringContaining('url')]);
      const offline = await das(['run', script, '--retries', '0', '--param', `url=${url}`]);
      expect(offline.stderr).toContain('das run --network');
      const { code, stdout } = await das(['run', script, '--network', '--param', `url=${url}`]);
      const ranked = parseLines<{ quality: number }>(stdout);
      expect(code).toBe(0);
      expect(ranked).toHaveLength(14);
      expect(ranked.map(({ quality }) => quality)).toEqual(ranked.map(({ quality }) => quality).sort((a, b) => b - a));
    } finally {
      server.kill('SIGTERM');
      await new Promise((done) => server.once('exit', done));
    }
  });

  it('exits with 1 and prints the reason if the job fails', async () => {
    await file('luck.py', 'def map(n):\n    if n == 47:\n        raise ValueError("no luck")\n    return n\n');
    const { code, stdout, stderr } = await das(['run', 'luck.py', '--range', '0:100', '--retries', '0']);
    expect([code, stdout]).toEqual([1, '']);
    expect(stderr).toContain('ValueError: no luck');
    expect(stderr).toContain('item 47');
  });

  it.each<[string, string[], string]>([
    ['a missing script', ['run', 'nope.py', '--range', '0:3'], 'no file nope.py'],
    ['a missing input', ['run', 'ok.py', '--input', 'nope.txt'], 'nope.txt'],
    ['negative retries', ['run', 'ok.py', '--range', '0:3', '--retries', '-1'], '--retries'],
    ['an unknown option', ['run', 'ok.py', '--frobnicate'], '--frobnicate'],
    ['a syntax error', ['run', 'bad.py', '--range', '0:3'], 'line 1'],
    ['an empty script', ['run', 'empty.py', '--range', '0:3'], 'empty'],
    ['no known function', ['run', 'other.py', '--range', '0:3'], 'map'],
  ])('exits with 2 for %s', async (_what, args, words) => {
    await file('ok.py', 'def map(n):\n    return n\n');
    await file('bad.py', 'def map(n)\n    return n\n');
    await file('empty.py', '');
    await file('other.py', 'def f(n):\n    return n\n');
    const { code, stderr } = await das(args);
    expect(code).toBe(2);
    expect(stderr).toContain(words);
    expect(stderr).not.toMatch(/\bat .*\.js:\d+/);
  });

  it('continues after a hangup if nohup started it', async () => {
    await file('slow.py', sleepy(0.2));
    const args = ['run', 'slow.py', '--range', '0:8', '--items-per-part', '1'];
    const { child, ended, stderr } = start(['nohup', join(repository, 'das'), ...args]);
    await until('the job runs', async () => /job (j-\w+)\n[^]*items/.exec(stderr())?.[1]);
    child.kill('SIGHUP');
    const { code, stdout } = await ended;
    expect([code, stdout]).toEqual([0, lines(8, (item) => item * 2)]);
  });

  it('cancels the job after Ctrl-C and exits with 130', async () => {
    await file('slow.py', sleepy(0.2));
    const args = ['run', 'slow.py', '--range', '0:500', '--items-per-part', '1'];
    const { child, ended, stderr } = start([process.execPath, dasProgram, ...args]);
    const id = await until('the job runs', async () => /job (j-\w+)\n[^]*items/.exec(stderr())?.[1]);
    child.kill('SIGINT');
    expect((await ended).code).toBe(130);
    expect(stderr()).toContain('cancel');
    expect((await running.node(2).view(id)).state).toBe('cancelled');
  });
});

describe('das', () => {
  it('reports the address at which no cluster responds', async () => {
    const { code, stderr } = await das(['nodes'], '', { DAS_URL: 'http://127.0.0.1:9' });
    expect(code).toBe(1);
    expect(stderr).toContain('http://127.0.0.1:9');
  });

  it('shows jobs, nodes and the leader, and prints JSON for programs', async () => {
    expect((await das(['nodes'])).stdout).toContain('node-2');
    expect(JSON.parse((await das(['nodes', '--json'])).stdout)).toBeDefined();
    expect((await das(['leader'])).stdout).toMatch(/node-\d/);
    await file('hello.py', 'def map(n):\n    print("hello", n)\n    return n\n');
    await das(['run', 'hello.py', '--range', '0:2']);
    expect((await das(['jobs'])).stdout).toContain('hello.py');
    expect((await das(['job', 'last'])).stdout).toContain('succeeded');
    expect((await das(['results', 'last'])).stdout).toBe('0\n1\n');
    await until('the output of the script is logged', async () =>
      (await das(['logs', 'last'])).stdout.includes('hello 1'),
    );
    const unknown = await das(['job', 'j-nothing']);
    expect([unknown.code, unknown.stderr.includes('j-nothing')]).toEqual([1, true]);
  });

  it('writes results to a file, and fails if the file cannot be written', async () => {
    await file('ok.py', 'def map(n):\n    return n\n');
    expect((await das(['run', 'ok.py', '--range', '0:3', '--output', 'out.ndjson'])).code).toBe(0);
    expect(await readFile(join(folder, 'out.ndjson'), 'utf8')).toBe('0\n1\n2\n');
    const refused = await das(['run', 'ok.py', '--range', '0:3', '--output', 'no/such/folder/x']);
    expect(refused.code).toBe(1);
    expect(refused.stderr).toContain('no/such/folder/x');
  });
});

describe('das up --detach', () => {
  it('prints the complete reason of a failed start, and logs it with a timestamp', async () => {
    const nowhere = { DAS_DATABASE_URL: 'postgres://das:x@127.0.0.1:9/das', DAS_CONNECT_TIMEOUT_MS: '200' };
    const { code, stderr } = await das(['--home', 'failing', 'up', '--detach', '--nodes', '1'], '', nowhere);
    expect([code, stderr]).toEqual([1, expect.stringMatching(/^error: the cluster did not start: .*127\.0\.0\.1:9/m)]);
    const log = await readFile(join(folder, 'failing/log/supervisor.log'), 'utf8');
    // The variables of the test run begin with DAS_, so they cause warnings.
    const lines = log.replaceAll(/^warning: DAS_\w+ is not a setting.*\n/gm, '');
    expect(lines).toMatch(/^\d{4}-\S+Z {2}starting …\n\d{4}-\S+Z {2}error: /);
  });

  it('starts one node, passes on LD_LIBRARY_PATH, warns of a weaker sandbox, and remembers its settings', async () => {
    const place = createTestFolder();
    await chmod(place, 0o755);
    // Like a program from `module load`, this interpreter starts only with its libraries.
    const python = join(place, 'python');
    await writeFile(python, '#!/bin/sh\ntest -n "$LD_LIBRARY_PATH" && exec /usr/bin/python3 "$@"\n', { mode: 0o755 });
    const own = (args: string[], env = {}) =>
      das(['--home', join(place, 'home'), ...args], '', { DAS_URL: '', DAS_TOKEN_FILE: '', ...env });
    // The folder is not in /tmp, because each worker has its own /tmp.
    const loaded = { LD_LIBRARY_PATH: await mkdtemp('/var/tmp/das-test-') };
    await chmod(loaded.LD_LIBRARY_PATH, 0o755);
    await writeFile(join(loaded.LD_LIBRARY_PATH, 'lib.so'), 'found\n');
    try {
      const first = await own(['up', '--detach'], { ...loaded, DAS_PYTHON: python, DAS_SANDBOX: 'landlock' });
      expect(first.stdout.match(/^node-\d+/gm)).toEqual(['node-1']);
      expect(first.stderr).toContain('warning: scripts run in the weaker sandbox landlock (DAS_SANDBOX=landlock)');
      await own(['down']);
      const second = await own(['up', '--detach'], { ...loaded, DAS_SANDBOX: '' });
      expect(second.stderr).toMatch(/^note: as at the last start: .*DAS_PYTHON=/m);
      expect((await own(['exec', '--', 'sh', '-c', 'cat "$LD_LIBRARY_PATH/lib.so"'])).stdout).toBe('found\n');
      const { postgres } = (await readState(join(place, 'home')))!;
      expect(await readFile(`/proc/${postgres?.process?.pid}/environ`, 'utf8')).toContain('LD_LIBRARY_PATH=');
    } finally {
      await own(['down']);
      await rm(loaded.LD_LIBRARY_PATH, { recursive: true });
    }
  });

  it('does not change the log of a running cluster', async () => {
    const { code, stderr } = await das(['--home', running.home, 'up', '--detach']);
    expect([code, stderr]).toEqual([1, expect.stringContaining('a cluster already runs')]);
    await expect(readFile(join(running.home, 'log/supervisor.log'))).rejects.toThrow('ENOENT');
  });
});

describe('docs/reference/nats.md', () => {
  async function runExample(change = (program: string) => program): Promise<string> {
    const [, program = ''] =
      /```js\n([^]*?)```/.exec(await readFile(join(repository, 'docs/reference/nats.md'), 'utf8')) ?? [];
    const { natsUrl, token } = running.cluster;
    const child = spawn(process.execPath, ['--input-type=module', '-e', change(program)], {
      cwd: repository,
      env: { ...process.env, NATS_URL: natsUrl, TOKEN: token },
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    let printed = '';
    child.stdout.setEncoding('utf8').on('data', (chunk: string) => (printed += chunk));
    await new Promise((done) => child.once('close', done));
    return printed;
  }

  it('contains a program that works without changes', async () => {
    expect(await runExample()).toBe(Array.from({ length: 100_000 }, (_, n) => `${n * n}\n`).join(''));
  });

  it('contains a program that keeps a character at the end of a page intact', async () => {
    const printed = await runExample((program) => program.replace('n * n', '"é" * 3_000_000').replace('100_000', '1'));
    expect([printed.length, printed.replaceAll('é', '')]).toEqual([3_000_003, '""\n']);
  });
});

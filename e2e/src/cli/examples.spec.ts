// @tier ci
import { spawn } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { runDas } from '../support/command-line.js';
import { clusterForTests, parseLines, repository, shared } from '../support/harness.js';

const folder = createTestFolder();
const running = clusterForTests(shared.twoNodes);
const das = (args: readonly string[]) => runDas(running, folder, ...args);

describe('das run', () => {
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
      expect({ code: refused.code, stderr: refused.stderr }).toEqual({
        code: 2,
        stderr: expect.stringContaining('url'),
      });
      const offline = await das(['run', script, '--sandbox', '--retries', '1', '--param', `url=${url}`]);
      expect({ code: offline.code, stderr: offline.stderr }).toEqual({
        code: 1,
        stderr: expect.stringContaining('--network'),
      });
      const { code, stdout } = await das(['run', script, '--param', `url=${url}`]);
      const ranked = parseLines<{ quality: number }>(stdout);
      expect(code).toBe(0);
      expect(ranked).toHaveLength(14);
      expect(ranked.map(({ quality }) => quality)).toEqual(ranked.map(({ quality }) => quality).sort((a, b) => b - a));
    } finally {
      server.kill('SIGTERM');
      await new Promise((done) => server.once('exit', done));
    }
  });
});

describe('docs/reference/nats.md', () => {
  async function runExample(change = (program: string) => program): Promise<string> {
    const [, program = ''] =
      /```js\n([^]*?)```/.exec(await readFile(join(repository, 'docs/reference/nats.md'), 'utf8')) ?? [];
    const { natsUrl, token } = running.cluster;
    const child = spawn(process.execPath, ['--input-type=module', '-e', change(program)], {
      cwd: repository,
      env: { ...process.env, NATS_URL: natsUrl, DAS_TOKEN: token },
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
    expect(printed.length).toBe(3_000_003);
    expect(printed.replaceAll('é', '')).toBe('""\n');
  });
});

// @tier ci
import { spawn } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { runDas } from '../support/command-line.js';
import { clusterForTests, repository, shared } from '../support/harness.js';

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

// @tier release
import { execFileSync } from 'node:child_process';
import { chmodSync, readdirSync, renameSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { api } from '@das/contracts';
import * as fc from 'fast-check';
import { type Ended, runDas } from '../support/command-line.js';
import { tree, treeScript } from '../fuzz/trees.js';
import { clusterForTests, script, until, writeFiles } from '../support/harness.js';

/** Number of random trees. `--nightly` raises it. */
const count = Number(process.env['FUZZ_TREES'] ?? 1);

const scripts: Readonly<Record<string, string>> = {
  'tree.py': treeScript,
  'deep.js': `import { mkdirSync } from 'node:fs';
export function map(n) {
  for (let level = 0; n === 0 && level < 3000; level++) mkdirSync('d'), process.chdir('d');
  if (n === 0) throw new Error('deep');
}
`,
  'top.py': 'summary = open("summary.txt", "w")\ndef map(n):\n    summary.write(str(n))\n',
  'top.js': `import { writeFileSync } from 'node:fs';\nwriteFileSync('summary.txt', '');\nexport const map = (n) => n;\n`,
};

const createTrivialJob = (node: number): object => ({
  code: script('def main(params):\n    return 1\n'),
  placement: { name: [`node-${node}`] },
});

describe('the folders that a script controls', () => {
  const folder = createTestFolder();
  // Without a mount namespace, the users of the workers need access to the real paths.
  const shared = createTestFolder();
  chmodSync(shared, 0o755);
  const landlock = { DAS_SANDBOX: 'landlock', DAS_SCRATCH: join(shared, 'w'), DAS_CODE_CACHE: join(shared, 'code') };
  const running = clusterForTests({
    nodes: 2,
    slots: 1,
    sandbox: true,
    nodeEnv: (node) => (node === 'node-2' ? landlock : {}),
  });
  beforeAll(() => writeFiles(folder, scripts));

  const das = (...args: readonly string[]): Promise<Ended> => runDas(running, folder, ...args);
  const once = ['--range', '0:1', '--retries', '1'];

  /** Creates a folder with the output folder `out`, which contains a file of the user and a link to the outside. */
  async function createClient(): Promise<string> {
    const client = createTestFolder();
    await writeFiles(client, { 'outside/a': 'mine', 'out/kept.txt': 'mine', 'out/.git/a': 'mine' });
    symlinkSync('../outside', join(client, 'out/data'));
    return client;
  }
  /** Lists everything that a download must not change, with the times of the last changes. */
  const listProtected = (client: string): string[] => {
    const paths = ['outside', 'out/kept.txt', 'out/data', 'out/.git'];
    const times = execFileSync('find', [...paths, '-printf', '%p %y %C@\n'], { cwd: client, encoding: 'utf8' });
    const inside = ['out', '-iname', '.git', '-o', '-name', '.das', '-o', '!', '-type', 'f,d'];
    return [times, execFileSync('find', inside, { cwd: client, encoding: 'utf8' }), ...readdirSync(client)];
  };

  async function checkTree(actions: readonly unknown[], node: number): Promise<void> {
    const client = await createClient();
    const before = listProtected(client);
    const args = ['--range', '0:1', '--retries', '2', '--node', `node-${node}`, '--limit', 'output-size=10M'];
    const output = ['--param', `tree=${JSON.stringify(actions)}`, '--output-dir', join(client, 'out')];
    const { code, stderr } = await das('run', 'tree.py', ...args, ...output);
    expect([0, 1]).toContain(code);
    expect(stderr).not.toMatch(/internal|Traceback|ITEM_CRASHED|\u001b/);
    expect(listProtected(client)).toEqual(before);
    const scratch = node === 1 ? join(running.home, 'scratch/node-1') : landlock.DAS_SCRATCH;
    const findOutput = (): string =>
      execFileSync('find', [scratch, '-maxdepth', '2', '-name', 'output'], { encoding: 'utf8', stdio: 'pipe' });
    await until('the folder of the worker is removed', async () => findOutput() === '');
    expect((await running.node(node).raw('/health/ready')).status).toBe(200);
    expect((await running.runJob(createTrivialJob(node))).state).toBe('succeeded');
  }

  it(
    'can contain any tree: the node stays ready, the files of the client stay unchanged, and the next job runs',
    () => {
      const examples: [unknown[], number][] = [
        [
          [
            ['enter', '.git', 1],
            ['file', 'a', 1],
            ['start', '.', 0],
            ['file', 'b', 1],
          ],
          1,
        ],
        [
          [
            ['enter', 'd', 3_000],
            ['chmod', '.', 0],
            ['home', '.', 0],
            ['enter', 'd', 3_000],
          ],
          2,
        ],
      ];
      const property = fc.property<[unknown[], number]>(tree, fc.constantFrom(1, 2), checkTree);
      return fc.assert(property, { numRuns: count + examples.length, examples, endOnFailure: true });
    },
    120_000 + count * 20_000,
  );

  it('do not affect the next part of the same worker, however deep they are', async () => {
    const parts = [
      '--range',
      '0:2',
      '--set',
      'items-per-part=1',
      '--retries',
      '2',
      '--tolerate',
      '1',
      '--node',
      'node-1',
    ];
    expect((await das('run', 'deep.js', ...parts, '--output-dir', 'deep')).code).toBe(0);
  });

  it.each([
    [['top.py', '--output-dir', 'none'], /note: "summary.txt" is not returned.* imported/],
    [['top.js', '--output-dir', 'none'], /note: "summary.txt" is not returned.* imported/],
    [['--command', 'ln -s /etc/passwd {}.txt', '--output-dir', 'none'], /note: "0.txt" is not returned.* link/],
    [['--command', 'echo > {}.txt'], /note: "0.txt" is not returned.* --output-dir/],
  ])('lose no file without a note: das run %j', async (args, note) => {
    const { code, stderr } = await das('run', ...args, ...once);
    expect({ code, stderr }).toEqual({ code: 0, stderr: expect.stringMatching(note) });
  });

  it('cannot be created: the node is not ready and raises an alert, until a worker starts again', async () => {
    const readStatus = async (): Promise<number> => (await running.node(2).raw('/health/ready')).status;
    renameSync(landlock.DAS_SCRATCH, join(shared, 'away'));
    // The jobs use up the workers that were started in advance.
    for (let jobs = 0; jobs < 5; jobs++) await running.node(1).submit(createTrivialJob(2));
    await until('node-2 is not ready', async () => (await readStatus()) === 503);
    await until('the alert begins', async () => {
      const { alerts } = await running.node(1).call(api.listAlerts, {});
      return alerts.some(({ code, node }) => code === 'WORKERS_FAIL' && node === 'node-2');
    });
    renameSync(join(shared, 'away'), landlock.DAS_SCRATCH);
    await until('node-2 is ready', async () => (await readStatus()) === 200);
  });
});

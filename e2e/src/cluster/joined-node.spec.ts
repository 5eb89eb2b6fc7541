// @tier release
import { spawnSync } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { watch } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { limits } from '@das/contracts';
import { createId } from '@das/platform/basics';
import { createTestFolder } from '@das/testing/folder';
import { inviteMachine } from '../access/invite.js';
import { type Ended, runDasLine, spawnDas, startLine } from '../support/command-line.js';
import { clusterForTests, parseLines, until, writeFiles } from '../support/harness.js';

const folder = createTestFolder();
const home = join(folder, 'far-home');
const secret = `sk-${createId()}`;
const running = clusterForTests({ sandbox: true, nodes: 1, env: { DAS_TLS: 'on' } });
const run = (line: string) => runDasLine(running, folder, line, { API_KEY: secret });

let joined: ReturnType<typeof startLine>;
beforeAll(async () => {
  const line = `das join ${(await inviteMachine(running.cluster)).join(' ')} --home ${home} --name far --env OF_NODE`;
  const env = { DAS_CODE_CACHE: join(home, 'code'), DAS_SLOTS: '1', OF_NODE: 'abc', NOT_NAMED: 'def' };
  joined = startLine(running, folder, line, [], { env });
  await until('the node has joined', async () => `${joined.stdout()}${joined.stderr()}`.includes('ready'));
});
afterAll(async () => {
  await spawnDas(running, folder, 'down', '--home', home);
  await joined.ended;
});

describe('a file of --include for a node without the disk of the store', () => {
  it('is fetched once by each node, and a second job uploads nothing', async () => {
    const text = [
      'import das, hashlib, os',
      'file = open("model.bin", "rb")',
      'file.seek(-100, os.SEEK_END)',
      'last = hashlib.sha256(file.read()).hexdigest()',
      'def map(n): return [das.node, os.stat("model.bin").st_ino, last]',
    ].join('\n');
    await writeFiles(folder, { 'job.py': text, 'edited.py': `${text}\n` });
    const page = randomBytes(limits.pageBytesMax);
    await writeFile(join(folder, 'model.bin'), Array<Buffer>(8).fill(page));
    // Each fetch begins in a new temporary folder of the cache.
    const fetches = [join(running.home, 'code/node-1'), join(home, 'code/far')].map((cache) => {
      const names = new Set<string>();
      return { names, watcher: watch(join(cache, 'objects'), (_, name) => name?.startsWith('t-') && names.add(name)) };
    });
    const ended: Ended[] = [];
    for (const [file, nodes] of [
      ['job.py', 'node-1,far'],
      ['edited.py', 'far'],
      ['job.py', 'node-1'],
    ] as const)
      ended.push(await run(`das run ${file} --include model.bin --range 0:200 --node ${nodes}`));
    for (const { watcher } of fetches) watcher.close();
    expect(ended.map(({ code, stderr }) => [code, stderr.includes('sent 1 included file')])).toEqual([
      [0, true],
      [0, false],
      [0, false],
    ]);
    // All items of a node see the same complete file.
    const last = createHash('sha256').update(page.subarray(-100)).digest('hex');
    const seen = new Set(ended.flatMap(({ stdout }) => stdout.trim().split('\n')));
    expect(parseLines([...seen].sort().join('\n'))).toEqual(
      ['far', 'node-1'].map((node) => [node, expect.any(Number), last]),
    );
    expect(fetches.map(({ names }) => names.size)).toEqual([1, 1]);
  });
});

describe('the value of a variable', () => {
  it('reaches a joined node, together with the variables of that node, but no later job', async () => {
    await writeFiles(folder, { 'job.mjs': 'export const map = () => [...process.env.API_KEY].reverse().join("")' });
    const reversed = [...secret].reverse().join('');
    expect((await run('das run job.mjs --range 0:1 --node far --env API_KEY')).stdout).toBe(`"${reversed}"\n`);
    expect((await run(`das exec --node far -- sh -c 'echo "$OF_NODE,$NOT_NAMED,$API_KEY"'`)).stdout).toBe('abc,,\n');
    const search = spawnSync('grep', ['-rlF', secret.slice(0, 14), home], { encoding: 'utf8' });
    expect({ error: search.error, stdout: search.stdout }).toEqual({ error: undefined, stdout: '' });
  });
});

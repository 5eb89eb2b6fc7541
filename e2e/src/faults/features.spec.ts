// @tier release
import { readFile, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { api } from '@das/contracts';
import { createTestFolder } from '@das/testing/folder';
import { readJobId, runDas } from '../support/command-line.js';
import { Gate } from '../support/gate.js';
import { clusterForTests, lines, restoreCluster, script, until, writeFiles } from '../support/harness.js';
import { startPipedRun } from '../support/piped-run.js';
import { getRejection } from '../support/rest.js';

const folder = createTestFolder();
const running = clusterForTests({ detectors: 'real', hasScriptFolder: true });
// Each test kills a node.
beforeEach(() => restoreCluster(running));

const holding = [
  'import das, os, time',
  'def main(params):',
  '    with das.lock("held", ttl=600, wait=60) as lock:',
  '        if das.attempt == 1:',
  '            os.close(os.open(params["path"], os.O_CREAT))',
  '            time.sleep(600)',
  '        return lock.fence',
].join('\n');

it('a lock is released before its TTL expires if the node of its holder is killed', async () => {
  const leader = (await running.node(1).leader()).leader;
  const [victim = 0, watcher = 0] = [1, 2, 3].filter((node) => `node-${node}` !== leader);
  const path = join(running.scriptFolder, 'held');
  const rest = running.node(watcher);
  const lock = { name: 'held', token: 'next' };
  const job = await running.node(victim).submit({ code: script(holding), params: { path } });
  await until('the script holds the lock', async () => readFile(path));
  const { problem } = await getRejection(rest.call(api.acquireLock, lock));
  expect(problem.detail).toContain(`is held by main of job ${job.id} of "admin" on node-${victim} until`);
  await running.cluster.getNode(`node-${victim}`).kill('SIGKILL');
  // This client and the next attempt of the script both request the lock. One of them gets it first, and the other one waits.
  const next = await rest.call(api.acquireLock, { ...lock, wait: 30 });
  await rest.call(api.releaseLock, lock);
  expect((await running.waitForEnd(job.id, watcher)).state).toBe('succeeded');
  const fence = Number(await rest.results(job.id));
  expect([fence, next.fence].sort()).toEqual([2, 3]);
});

describe('a pipe with --follow', () => {
  it('continues on another node', async () => {
    await writeFiles(folder, { 'job.py': 'def map(item): return item * 2\n' });
    const { child, send, ended } = startPipedRun(running, folder, ['job.py', '--follow', '--format', 'ndjson'], 2);
    const listItems = (first: number): string => lines(100, (i) => first + i);
    await send(listItems(0), 'stdout', '198\n');
    child.stdin.write(listItems(100));
    await running.cluster.getNode('node-2').kill('SIGKILL');
    child.stdin.end(listItems(200));
    expect(await ended).toMatchObject({ code: 0, stdout: lines(300, (i) => 2 * i) });
  });
});

describe('the files that a script writes', () => {
  it('belong to exactly one attempt, although a node is killed', async () => {
    using gate = new Gate();
    const text = `import das, os, time
def map(n):
    open("%d.txt" % n, "w").write(str(n))
    if n % 5 == 3:
        print("waits on", das.node, flush=True)
        ${gate.wait}
`;
    await writeFiles(folder, { 'held.py': text });
    const words = [
      '--sandbox',
      '--range',
      '0:60',
      '--set',
      'items-per-part=5',
      '--read',
      gate.folder,
      '--output-dir',
      'held',
    ];
    const begun = runDas(running, folder, 'run', 'held.py', ...words);
    await until('node-3 has written files', async () => {
      const { jobs } = await running.node(1).call(api.listJobs, { state: 'running' });
      const job = jobs.find(({ name }) => name === 'held.py')?.id;
      return job && (await running.node(1).text(api.getLogs, { job })).includes('waits on node-3');
    });
    await running.cluster.getNode('node-3').kill('SIGKILL');
    gate.open();
    const ended = await begun;
    expect(ended.code).toBe(0);
    expect(await readdir(join(folder, 'held'))).toHaveLength(60);
    const { files } = await running.node(1).call(api.listFiles, { job: readJobId(ended) });
    expect(files.map(({ item }) => item)).toEqual([...Array(60).keys()]);
  });
});

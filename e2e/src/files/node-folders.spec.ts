// @tier release
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { api } from '@das/contracts';
import { createTestFolder } from '@das/testing/folder';
import { type Ended, runDasLine } from '../support/command-line.js';
import { clusterForTests, writeFiles } from '../support/harness.js';

// Without a mount namespace, the users of the workers need access to the real paths.
const folder = createTestFolder();
const root = createTestFolder();
const work = createTestFolder();
const home = join(root, 'me');
for (const path of ['me/.ssh', 'out', 'other']) mkdirSync(join(root, path), { recursive: true });
execFileSync('chmod', ['a+rx', root, work]);

/** node-1 has the rules of a cluster on loopback. node-2 has the rules of a joined node, and Landlock. */
const joined = {
  DAS_SANDBOX: 'landlock',
  DAS_SCRATCH: join(work, 'w'),
  DAS_CODE_CACHE: join(work, 'code'),
  DAS_ALLOW_OWN: 'false',
  DAS_ALLOW_READ: `${root}/in,${home}`,
  DAS_ALLOW_WRITE: `${root}/out`,
};
beforeAll(async () => {
  await writeFiles(root, { 'in/a': 'found', 'me/data/a': 'found', 'me/.ssh/key': 'secret' });
  execFileSync('chmod', ['-R', 'a+rwX', root]);
  await writeFiles(folder, {
    'read.py': `def map(n):\n    return open("${root}/in/a").read()\n`,
    'home.py': 'import os\ndef map(n):\n    return open(os.path.expanduser("~/data/a")).read()\n',
    'write.py': `import os\ndef map(n):\n    open("${root}/out/" + os.urandom(4).hex(), "w")\n    return "found"\n`,
    'write.js': `import fs from 'node:fs';\nexport const map = () => fs.writeFileSync('${root}/out/js', '') ?? 'found';\n`,
    'socket.py':
      'import socket\ndef map(n, params):\n    socket.create_connection(("127.0.0.1", params["port"]))\n    return "found"\n',
    'a.txt': 'found',
  });
});
const running = clusterForTests({
  sandbox: true,
  nodes: 2,
  slots: 1,
  env: { HOME: home },
  nodeEnv: (node) => (node === 'node-2' ? joined : {}),
});

const das = (line: string): Promise<Ended> => {
  const env = { HOME: home, ROOT: root, PORT: new URL(running.node(1).url).port };
  return runDasLine(running, folder, `das ${line}`, env);
};
const once = '--range 0:1 --retries 1';

describe('a job that needs more than its code', () => {
  it.each([
    ['read.py', '--read $ROOT/in', 1],
    ['home.py', '--read ~/data', 2],
    ['write.py', '--write $ROOT/out', 2],
    ['socket.py --param port=$PORT', '--network', 1],
    ['--command "cat a.txt"', '--include a.txt', 1],
    ['--command "echo > /dev/tcp/127.0.0.1/$PORT && echo found"', '--network', 2],
  ])('das run %s succeeds only with %s on node-%i', async (job, option, node) => {
    const line = `run ${job} ${once} --node node-${node}`;
    expect(await das(line)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('hint: the job ran in a sandbox'),
    });
    expect(await das(`${line} ${option}`)).toMatchObject({ code: 0, stdout: expect.stringContaining('found') });
  });
});

describe('the folders of the nodes', () => {
  it.each([
    ['--read $ROOT/other --node node-2', `--allow-read ${root}/other`],
    ['--read ~/.ssh', 'always hidden'],
  ])('are refused before a job exists: %s', async (options, reason) => {
    const listJobs = async () => (await running.node(1).call(api.listJobs, {})).jobs.map(({ id }) => id);
    const before = await listJobs();
    const refusal = { code: 2, stderr: expect.stringContaining(reason) };
    expect(await das(`run read.py ${once} ${options}`)).toMatchObject(refusal);
    expect(await listJobs()).toEqual(before);
  });

  it('never contain the home of the cluster', async () =>
    expect((await das(`run read.py ${once} --read ${running.home}`)).stderr).toContain('always hidden'));

  it('can be the whole home, without its keys', async () =>
    expect(await das(`exec --read ~ --node node-1 -- sh -c 'cat ~/data/a; ls -A ~/.ssh'`)).toMatchObject({
      code: 0,
      stdout: 'found',
    }));

  it('are used only on the nodes that permit them, and are created for writing', async () => {
    const command = "--command 'echo {} > ~/.cache/new/{}' --range 0:4 --set items-per-part=1";
    expect(await das(`run ${command} --write ~/.cache/new`)).toMatchObject({ code: 0 });
    expect(readFileSync(join(home, '.cache/new/3'), 'utf8')).toBe('3\n');
    expect(statSync(join(home, '.cache/new/3')).mode).toBe(statSync(join(folder, 'a.txt')).mode);
  });

  it('get files with the umask of the node from JavaScript too', async () => {
    rmSync(join(root, 'out/js'), { force: true });
    expect(await das(`run write.js ${once} --node node-1 --write $ROOT/out`)).toMatchObject({ code: 0 });
    expect(statSync(join(root, 'out/js')).mode).toBe(statSync(join(folder, 'a.txt')).mode);
  });
});

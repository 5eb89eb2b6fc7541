import { execFileSync, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, cpSync, mkdirSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join, relative } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { type Ended, startProcess } from './command-line.js';
import { dasProgram, repository, writeFiles } from './harness.js';
import { listRecipes, readRecipe } from './recipe.js';

const document = 'workloads.md';
const root = createTestFolder();
const [home, bin, clone] = [join(root, 'home'), join(root, 'bin'), join(root, 'clone')];
/** ID of an ordinary user who has a name, because initdb requires one. */
const uid = 65_534;
const isRoot = process.getuid?.() === 0;
const key = 'sk-of-the-recipe';

/** Runs a program as an ordinary user on a machine with two GPUs. The user can read the clone and Node.js, even if they are in /root. */
const onMachine = [
  ...['bwrap', '--dev-bind', '/', '/', '--dev', '/dev', '--bind', '/dev/shm', '/dev/shm'],
  ...['nvidia0', 'nvidia1', 'nvidiactl', 'nvidia-uvm'].flatMap((name) => ['--dev-bind', '/dev/null', `/dev/${name}`]),
  ...['--ro-bind', repository, clone, '--ro-bind', process.execPath, join(bin, 'node')],
  ...(isRoot ? ['setpriv', `--reuid=${uid}`, `--regid=${uid}`, '--clear-groups'] : []),
];
const env = {
  PATH: `${bin}:/usr/bin:${process.env['PATH']}`,
  HOME: home,
  API_KEY: key,
  DAS_PG_BIN: process.env['DAS_PG_BIN'],
  DAS_TEST_RUN: process.env['DAS_TEST_RUN'],
  // The recipes need a larger machine than the tests may have.
  DAS_SLOTS: '4',
  DAS_MEMORY_MB: '8192',
  DAS_GPUS: '0,1',
};
const shell = (line: string): Promise<Ended> =>
  startProcess([...onMachine, 'bash', '-c', line], join(home, 'work'), env).ended;

const countries: Readonly<Record<string, string>> = { '/1': 'BR', '/2': 'KE', '/3': 'NZ' };
const service = createServer(({ url = '', headers }, response) => {
  response.statusCode = headers.authorization === `Bearer ${key}` ? 200 : 401;
  response.end(JSON.stringify({ country: countries[url] }));
});

/** Creates the command `das`, and the files that the recipes expect from the reader. */
async function prepareMachine(): Promise<void> {
  await once(service.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(service.address() as AddressInfo).port}`;
  await writeFiles(root, {
    'bin/das': `#!/bin/sh\nexec node -- '${join(clone, relative(repository, dasProgram))}' "$@"\n`,
    'home/work/rows.csv': `id,url\n${[1, 2, 3].map((id) => `${id},${url}/${id}\n`).join('')}`,
  });
  mkdirSync(clone);
  cpSync(join(repository, 'node_modules/zod'), join(home, 'work/node_modules/zod'), { recursive: true });
  for (const path of [root, join(bin, 'das')]) chmodSync(path, 0o755);
  if (isRoot) execFileSync('chown', ['-R', `${uid}:${uid}`, home]);
}

const hasPrograms =
  spawnSync('sh', [
    '-c',
    'bwrap --dev-bind / / true && minimap2 --version && samtools --version && /usr/bin/python3 -c "import PIL, sklearn"',
  ]).status === 0;

/** Follows the document from top to bottom in one folder, and compares the output with it. */
(hasPrograms ? describe : describe.skip)('the recipes for larger work (need bubblewrap and their programs)', () => {
  beforeAll(async () => {
    await prepareMachine();
    expect(await shell('test $UID != 0 && das up --nodes 2 --detach')).toMatchObject({ code: 0 });
  });
  afterAll(async () => {
    service.close();
    await shell('das down');
  });

  it.each(listRecipes(document))('%s', async (title) => {
    const steps = await readRecipe(title, join(home, 'work'), document);
    expect(steps).not.toEqual([]);
    for (const { command, output } of steps) {
      const { code, stdout, stderr } = await shell(command);
      expect({ command, code, stdout, errors: code === 0 ? '' : stderr }).toEqual({
        command,
        code: 0,
        stdout: output,
        errors: '',
      });
      if (command.includes('--reuse')) expect(stderr).toMatch(/^9 of 12 items reused/m);
    }
  });
});

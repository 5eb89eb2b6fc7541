// @tier release
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { addDasToPath } from '../support/das-on-path.js';
import { needsCluster, until, writeFiles } from '../support/harness.js';
import { listDescendants, readTitle, signalAll } from '../support/processes.js';
import { Project } from './project.js';
import { restartProject } from './restart-programs.js';

needsCluster();
const waitMs = 300_000;
const project = new Project(createTestFolder());
const home = join(createTestFolder(), 'home');
const getEnv = () => ({ PATH: path, DAS_HOME: home, GREETING: 'hello' });
const das = (line: string) => project.run(['das', ...line.split(' ')], getEnv());
const start = (file: string) => project.start(['node', file], getEnv());
let path: string;

type Program = ReturnType<typeof start>;
const listLines = (program: Program): string[] => program.stdout().split('\n').slice(0, -1);
const readFirstLine = (program: Program): Promise<string> =>
  until('the program has printed a line', async () => listLines(program)[0], waitMs);

beforeAll(async () => {
  await project.install();
  await writeFiles(project.folder, restartProject);
  path = addDasToPath(project.folder);
  await das('up --detach --slots 3');
}, waitMs);
afterAll(() => das('down'), waitMs);

it(
  'continues a workspace job after the whole process tree of its program was killed, as by pm2',
  async () => {
    const server = start('server.js');
    const job = await readFirstLine(server);
    const tree = listDescendants(server.child.pid!);
    const titles = tree.map(readTitle);
    signalAll(tree, 'SIGKILL');
    expect(titles.join('\n')).not.toContain('serve-files');
    expect(await project.run(['pgrep', '-af', `serve-files ${job}`])).toContain('das: file service');
    writeFileSync(join(project.folder, 'gate'), '');
    await until('the job has succeeded', async () => (await das(`job ${job} --json`)).includes('"succeeded"'), waitMs);
  },
  waitMs,
);

it(
  'loses no first call, no submission and no job of a killed program when the whole cluster restarts',
  async () => {
    const submitter = start('submitter.js');
    const job = await readFirstLine(submitter);
    signalAll(listDescendants(submitter.child.pid!), 'SIGKILL');
    const traffic = start('traffic.js');
    try {
      for (let restarts = 0; restarts < 3; restarts++) {
        const before = listLines(traffic).length;
        await until('the program has made progress', async () => listLines(traffic).length >= before + 3, waitMs);
        await das('down');
        await das('up --detach --slots 3');
      }
      traffic.child.kill('SIGUSR2');
      expect(await traffic.ended).toMatchObject({ code: 0 });
    } finally {
      traffic.child.kill();
    }
    expect(new Set(listLines(traffic))).toEqual(new Set(['call ok', 'workspace ok', 'job ok']));
    expect(await das(`results ${job}`)).toBe('"hello"\n'.repeat(30));
  },
  2 * waitMs,
);

it(
  'starts a cluster again that has stopped because it was idle',
  async () => expect(await project.run(['node', 'caller.js'], getEnv())).toBe('3 false\n'),
  waitMs,
);

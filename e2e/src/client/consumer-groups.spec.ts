// @tier release
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { clusterForTests, script, until, writeFiles } from '../support/harness.js';
import { Project } from './project.js';

/** A replica that records the begin of each handler. The handler of the job in the file `slow` runs until that file is deleted. */
const replica = `
import { appendFileSync, existsSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import { DasModule, OnJobEnded } from '@das-node/client/nest';
import { NestFactory } from '@nestjs/core';
const [name, group] = process.argv.slice(2);
class Mailer {
  async send({ id }) {
    appendFileSync(group + '.log', id + ' ' + name + '\\n');
    do await setTimeout(20); while (existsSync('slow'));
  }
}
OnJobEnded({ group, name: 'import' })(Mailer.prototype, 'send', Object.getOwnPropertyDescriptor(Mailer.prototype, 'send'));
const module = { module: class {}, imports: [DasModule.forRoot()], providers: [Mailer] };
const app = await NestFactory.createApplicationContext(module, { logger: ['error', 'warn'] });
process.once('SIGTERM', () => void app.close());
console.log('started');
`;

const running = clusterForTests(() => ({ nodes: 1 }));
let project: Project;
const started: ReturnType<Project['start']>[] = [];

beforeAll(async () => {
  project = new Project(join(running.home, 'project'));
  await project.install();
  project.link('@nestjs', 'reflect-metadata', 'rxjs');
  await writeFiles(project.folder, { 'replica.js': replica });
});
afterEach(() => started.splice(0).forEach(({ child }) => child.kill('SIGKILL')));

async function startReplica(name: string, group: string) {
  const access = { DAS_URL: running.node(1).url, DAS_TOKEN: running.cluster.token };
  const program = project.start(['node', 'replica.js', name, group], access);
  started.push(program);
  await until(`${name} has started`, async () => program.stdout().includes('started'));
  return program;
}

const submit = async (name = 'import') =>
  (await running.node(1).submit({ name, code: script('def map(n): return n'), input: { items: [1] } })).id;

async function waitForLines(group: string, count: number): Promise<string[]> {
  const file = join(project.folder, `${group}.log`);
  const read = () => (existsSync(file) ? readFileSync(file, 'utf8').trimEnd().split('\n') : []);
  await until(`${count} jobs are handled`, async () => read().length >= count);
  return read();
}

it('handles each job once while a rolling deployment replaces all replicas', async () => {
  const replicas = await Promise.all(['a', 'b'].map((name) => startReplica(name, 'rolling')));
  const ids: string[] = [];
  for (const name of ['c', 'd', 'e']) {
    ids.push(...(await Promise.all([submit(), submit(), submit()])));
    await submit('other');
    replicas.push(await startReplica(name, 'rolling'));
    await waitForLines('rolling', ids.length - 2);
    const old = replicas.shift()!;
    old.child.kill('SIGTERM');
    expect(await old.ended).toMatchObject({ code: 0, stdout: 'started\n', stderr: '' });
  }
  ids.push(await submit());
  const handled = (await waitForLines('rolling', ids.length)).map((line) => line.split(' ')[0]!);
  expect(handled.toSorted()).toEqual(ids.toSorted());
});

it('gives the job of a frozen replica to another one, and the first starts no further handler', async () => {
  await writeFiles(project.folder, { slow: '' });
  const first = await startReplica('a', 'frozen');
  const ids = [await submit()];
  await waitForLines('frozen', 1);
  await startReplica('b', 'frozen');
  ids.push(await submit());
  first.child.kill('SIGSTOP');
  await waitForLines('frozen', 2);
  first.child.kill('SIGCONT');
  rmSync(join(project.folder, 'slow'));
  await waitForLines('frozen', 3);
  first.child.kill('SIGTERM');
  expect((await first.ended).stderr).toContain('Mailer.send (group frozen) has lost its lease');
  expect(await waitForLines('frozen', 3)).toEqual([`${ids[0]} a`, `${ids[0]} b`, `${ids[1]} b`]);
});

// @tier release
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { api } from '@das/contracts';
import { clusterForTests, dasProgram, script, until, writeFiles } from '../support/harness.js';
import { getRejection } from '../support/rest.js';
import { Project } from './project.js';

/**
 * A replica that records the begin of each handler. A handler runs until the file `slow` is deleted. It throws if a file has the name of
 * its job, or if the provider has closed.
 */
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
    if (existsSync(id) || this.isClosed) throw new Error('no address');
  }
  onModuleDestroy() { this.isClosed = true; }
}
OnJobEnded({ group, name: 'import' })(Mailer.prototype, 'send', Object.getOwnPropertyDescriptor(Mailer.prototype, 'send'));
const module = { module: class {}, imports: [DasModule.forRoot()], providers: [Mailer] };
const app = await NestFactory.createApplicationContext(module, { logger: ['error', 'warn'] });
process.once('SIGTERM', () => { void app.close(); appendFileSync(group + '.closing', ''); });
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

const getAccess = (token = running.cluster.token) => ({ DAS_URL: running.node(1).url, DAS_TOKEN: token });

async function startReplica(name: string, group: string, token?: string) {
  const program = project.start(['node', 'replica.js', name, group], getAccess(token));
  started.push(program);
  await until(`${name} has started`, async () => program.stdout().includes('started'));
  return program;
}

const submit = async (name = 'import', token?: string) =>
  (await running.node(1, token).submit({ name, code: script('def map(n): return n'), input: { items: [1] } })).id;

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

it('finishes its handler before the providers close, so the next replica sends no second mail', async () => {
  await writeFiles(project.folder, { slow: '' });
  const first = await startReplica('a', 'closing');
  const ids = [await submit()];
  await waitForLines('closing', 1);
  await startReplica('b', 'closing');
  first.child.kill('SIGTERM');
  await until('the shutdown has begun', async () => existsSync(join(project.folder, 'closing.closing')));
  ids.push(await submit());
  rmSync(join(project.folder, 'slow'));
  expect(await waitForLines('closing', 2)).toEqual([`${ids[0]} a`, `${ids[1]} b`]);
});

it('sets a job aside whose handler always throws, raises an alert, and lets an operator deliver it again', async () => {
  const createToken = async (user: string) =>
    (await running.node(1).call(api.createToken, { user, scopes: ['submit'] })).token;
  const shop = await createToken('shop');
  const other = await createToken('other');
  const listAlerts = async (token: string) =>
    (await running.node(1, token).call(api.listAlerts, {})).alerts.filter(({ code }) => code === 'JOB_SET_ASIDE');
  await writeFiles(project.folder, { slow: '' });
  const first = await startReplica('a', 'broken', shop);
  const bad = await submit('import', shop);
  await waitForLines('broken', 1);
  await writeFiles(project.folder, { [bad]: '' });
  rmSync(join(project.folder, 'slow'));
  const good = await submit('import', shop);
  const before = [...Array<string>(5).fill(`${bad} a`), `${good} a`];
  expect(await waitForLines('broken', 6)).toEqual(before);
  await until('the alert has begun', async () => (await listAlerts(shop)).length === 1);
  expect(await listAlerts(other)).toEqual([]);
  const foreign = running.node(1, other).call(api.redeliverSetAsideJobs, { group: 'broken', owner: 'shop' });
  expect((await getRejection(foreign)).problem.code).toBe('SCOPE_MISSING');

  first.child.kill('SIGTERM');
  await first.ended;
  rmSync(join(project.folder, bad));
  await startReplica('b', 'broken', shop);
  const das = async (...words: string[]) =>
    (await project.start(['node', dasProgram, 'job', 'set-aside', ...words, '--owner', 'shop'], getAccess()).ended)
      .stdout;
  expect(await das('list')).toMatch(new RegExp(`broken +${bad} +set aside .* no address`));
  expect(await das('redeliver', 'broken')).toBe('the group broken will get 1 job again\n');
  await until('the alert has ended', async () => (await listAlerts(shop))[0]?.until !== undefined);
  expect(await waitForLines('broken', 7)).toEqual([...before, `${bad} b`]);
});

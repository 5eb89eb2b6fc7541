// @tier release
// Runs the controller of the guide, with a credential and TLS, while control nodes fail.
import { join } from 'node:path';
import type { JobView } from '@das/contracts';
import { createTestFolder } from '@das/testing/folder';
import { findFreePorts } from '../grpc/clients.js';
import { listBlocks, readPage } from '../pages/page.js';
import { callDas } from '../support/command-line.js';
import { clusterForTests, until, userHome, writeFiles } from '../support/harness.js';
import { suspend } from '../support/processes.js';
import { Project } from './project.js';

const waitMs = 300_000;
const section = readPage('docs/reference/nats.md', 'NestJS');
const { code: controller } = listBlocks(section).find(({ code }) => code.startsWith('// src/squares.module.ts'))!;
const main = `import 'reflect-metadata';
import { NestFactory } from '@nestjs/core';
import { firstValueFrom } from 'rxjs';
import { SquaresModule } from './squares.module.js';
const app = await NestFactory.create(SquaresModule);
await firstValueFrom(app.get('DAS').send('das.v1.jobs.list.me', {})).catch((error) => console.log(error.message));
await app.listen(process.env.PORT!, '127.0.0.1');
console.log('listening');
`;
/** The last result has several pages. */
const counts = [1, 2, 3, 4, 5, 6, 7, 200_000];

// With two nodes, about half of the requests go to the one that fails.
const running = clusterForTests({ nodes: 2, detectors: 'real', env: { DAS_TLS: 'on' } });
const project = new Project(join(createTestFolder(), 'project'));
let application: ReturnType<Project['start']>;
let port: number;

const das = (...words: string[]) => callDas(words, project.folder, { ...userHome, DAS_HOME: running.home });

beforeAll(async () => {
  await project.install();
  project.link('@nestjs', '@nats-io', '@types/node', 'reflect-metadata', 'rxjs');
  await writeFiles(project.folder, { 'squares.module.ts': controller, 'main.ts': main });
  const options =
    '--strict --module nodenext --types node --skipLibCheck --experimentalDecorators --emitDecoratorMetadata';
  await project.compile(...options.split(' '), 'main.ts');
  const created = await das('token', 'create', 'shop', '--nats-credential', 'shop.creds');
  expect(created).toMatchObject({ code: 0 });
  port = await findFreePorts(1);
  const env = { NATS_URL: running.cluster.natsUrl, NATS_CREDS: 'shop.creds', PORT: String(port) };
  expect(env.NATS_URL).toMatch(/^tls:/);
  application = project.start(['node', 'main.js'], env);
  await until(
    'the application listens',
    async () => application.child.exitCode !== null || application.stdout().includes('listening'),
    waitMs,
  );
  expect({ code: application.child.exitCode, stderr: application.stderr() }).toMatchObject({ code: null });
}, waitMs);
afterAll(async () => {
  application?.child.kill('SIGKILL');
  await application?.ended;
});

const listJobs = async (): Promise<JobView[]> =>
  (JSON.parse((await das('jobs', '--all', '--json')).stdout) as { jobs: JobView[] }).jobs;

/** Starts the eight callers. Resolves with those whose result differs from a serial loop. */
async function callAll(): Promise<number[]> {
  const wrong = counts.map(async (count) => {
    const response = await fetch(`http://127.0.0.1:${port}/squares?count=${count}`, {
      signal: AbortSignal.timeout(waitMs / 2),
    });
    return (await response.text()) === JSON.stringify(Array.from({ length: count }, (_, n) => n * n)) ? [] : [count];
  });
  return (await Promise.all(wrong.map((one, index) => one.catch(() => [counts[index]!])))).flat();
}

it('explains a complete subject', () => expect(application.stdout()).toContain('such as jobs.submit'));

it(
  'creates no job twice if a node handles submissions after their timeout',
  async () => {
    {
      using _stalled = suspend([running.cluster.getNode('node-2').pid]);
      expect(await callAll()).toEqual([]);
    }
    // The node reads the waiting submissions before it gets the parts of this job.
    await until(
      'node-2 runs a job again',
      async () => (await das(...'run --sandbox --node node-2 echo ::: a'.split(' '))).code === 0,
      waitMs,
    );
    expect((await listJobs()).filter(({ owner }) => owner === 'shop')).toHaveLength(counts.length);
  },
  waitMs,
);

it(
  'gives eight waiting callers their results while the leader is killed, and creates no job twice',
  async () => {
    const earlier = (await listJobs()).length;
    const nodes = ['node-1', 'node-2'];
    const { stdout } = await das('nodes', '--json');
    const leader = (JSON.parse(stdout) as { nodes: { name: string; leader?: boolean }[] }).nodes.find(
      (node) => node.leader,
    )!.name;
    // No job can end on drained nodes, so all callers are waiting when the node fails.
    for (const node of nodes) expect(await das('node', 'drain', node)).toMatchObject({ code: 0 });
    const wrong = callAll();
    await until('all jobs exist', async () => (await listJobs()).length >= earlier + counts.length, waitMs);
    await running.cluster.getNode(leader).kill('SIGKILL');
    await das(
      'node',
      'resume',
      nodes.find((node) => node !== leader)!,
    );
    expect(await wrong).toEqual([]);
    expect(await listJobs()).toHaveLength(earlier + counts.length);
  },
  waitMs,
);

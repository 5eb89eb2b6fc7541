// @tier systems
// Upgrades a Compose cluster of the previous release as the guide says, and rolls it back. The tests are the steps of one story.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { JobView, NodeView } from '@das/contracts';
import { previous } from '../lab/old-releases.js';
import { listBlocks, readPage } from '../pages/page.js';
import { lines, until, writeFiles } from '../support/harness.js';
import { DockerEngine } from './docker-engine.js';

const engine = new DockerEngine({ parent: previous.commit });
const waitMs = 900_000;
const project = join(engine.home, 'project');
const backups = join(engine.home, 'das-backups');
const jobs = { finished: '', unfinished: '' };
/** `--env` is stored encrypted, with a key that the upgrade must keep. */
const job = `export async function map(n) {
  while (n >= 4 && !(await fetch('http://gate:8000').catch(() => false))) await new Promise((end) => setTimeout(end, 500));
  return n + Number(process.env.OFFSET);
}`;

const run = (text: string, more = {}) =>
  engine.run(text, { DAS_NODE_PROCESSES: 'single', DAS_PROJECT: project, ...more });
const follow = (section: string, more = {}) =>
  run(listBlocks(readPage('docs/guides/cluster/containers.md', section))[0]!.code, more);
const das = (words: string) => run(`docker compose run --rm -e OFFSET=7 das ${words}`);
const readJob = async (id: string) => JSON.parse(await das(`job ${id} --json`)) as JobView;

async function expectNodesOfHead(): Promise<void> {
  const { nodes } = JSON.parse(await das('nodes --json')) as { nodes: NodeView[] };
  const version = expect.stringContaining(await run('git rev-parse --short=8 HEAD')) as string;
  const present = nodes.filter(({ state }) => state !== 'left');
  expect(present).toMatchObject(Array.from({ length: 4 }, () => ({ state: 'alive', version })));
}

beforeAll(async () => {
  await writeFiles(project, { 'job.mjs': job });
  await run(`git clone --quiet . ~/origin; git remote add origin ~/origin; git fetch --quiet; git branch -u origin/main
    git reset --quiet --hard HEAD~; mkdir -m 700 ${backups}; docker compose up --build --wait`);
}, waitMs);

it(
  'the previous release has a finished and a running job, and a token',
  async () => {
    expect(await das('--version')).toContain(previous.version);
    await expectNodesOfHead();
    await das('token create ada');
    jobs.finished = await das('run --detach echo ::: a b');
    expect(await das(`results ${jobs.finished} --follow`)).toBe('a\nb');
    jobs.unfinished = await das('run job.mjs --range 0:12 --network --env OFFSET --detach');
    await until('some items are done', async () => (await readJob(jobs.unfinished)).items.committed > 0, waitMs);
  },
  waitMs,
);

it(
  'the upgrade keeps them, and the running job finishes',
  async () => {
    await follow('Upgrade');
    await expectNodesOfHead();
    const gate = `node -e "http.createServer((_, reply) => reply.end()).listen(8000)"`;
    await run(`docker run --detach --rm --name gate --network clone_default das-node ${gate}`);

    expect(`${await das(`results ${jobs.unfinished} --follow`)}\n`).toBe(lines(12, (n) => n + 7));
    expect(await das(`results ${jobs.finished}`)).toBe('a\nb');
    expect(await das('token list')).toMatch(/ ada /);
    await run('docker rm --force gate');
  },
  waitMs,
);

it(
  'NATS permits the new messages, also for the worker',
  async () => {
    const worker = await das(`nodes | awk '/^worker-.* alive/ { print $1 }'`);
    const options = `--node ${worker} --set tenant=acme --rate 100/s --deadline 5m`;

    expect(await das(`run ${options} echo ::: a b c`)).toBe('a\nb\nc');
    await das('doctor');
    expect((await run('docker compose logs')).match(/.*(violation|rejected a subscription).*/gi)).toBeNull();
  },
  waitMs,
);

it(
  'the rollback returns to the previous release, with the jobs of the backup',
  async () => {
    await follow('Roll back', { BACKUP: join(backups, readdirSync(backups).sort()[0]!) });

    expect(await das('--version')).toContain(await run('git rev-parse --short=8 origin/main~'));
    expect(await das(`results ${jobs.finished}`)).toBe('a\nb');
    expect((await readJob(jobs.unfinished)).finishedAt).toBeUndefined();
  },
  waitMs,
);

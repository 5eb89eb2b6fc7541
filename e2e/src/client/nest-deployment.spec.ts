// @tier release
// The shop of the guides with two replicas. The tests run in order, and send 50 uploads together.
import { join } from 'node:path';
import type { JobView } from '@das/contracts';
import { type TestPostgres, queryOnce, startTestPostgres } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import { findFreePorts } from '../grpc/clients.js';
import { addDasToPath } from '../support/das-on-path.js';
import { needsCluster, patientDetectors, until } from '../support/harness.js';
import { findProcesses, listDescendants, readLines, signalAll } from '../support/processes.js';
import { type Progress, ShopBrowser } from './shop-browser.js';
import { Shop, listRows, shopTables } from './shop.js';

needsCluster();
const waitMs = 600_000;
const rowCount = 30;
const shop = new Shop();
const clusterFolder = createTestFolder();
let postgres: TestPostgres;
let env: { DATABASE_URL: string; DAS_URL: string; DAS_TOKEN: string };
let ports: number[];
let browser: ShopBrowser;
let replicas: ReturnType<Shop['start']>[] = [];
let deployedVersion = 0;
/** For each upload, the version that got it first, and the job of each response. */
const uploads = new Map<string, { version: number; jobs: string[] }>();

const das = (line: string) =>
  shop.run(['das', ...line.split(' ')], {
    ...patientDetectors,
    PATH: addDasToPath(clusterFolder),
    HOME: clusterFolder,
  });
const startCluster = () => das('up --detach --slots 4');
const killCluster = () => signalAll(listDescendants(...findProcesses('environ', `HOME=${clusterFolder}`)), 'SIGKILL');
const query = async (sql: string) =>
  (await queryOnce<object>(env.DATABASE_URL, sql)).map((row) => Object.values(row).join(',')).sort();
const countRuns = async () => Number(await query('select count(*) from run'));
const listNames = (from: number, to: number) => Array.from({ length: to - from }, (_, n) => `u${from + n}`);
const readSummaries = () => readLines(join(shop.folder, 'mail.log')).sort();
const listSummaries = () =>
  [...uploads].map(([name, { jobs }]) => `to ${name}@example.com: ${jobs[0]} succeeded, saved 30 of 30`).sort();
const listRuns = () =>
  [...uploads].flatMap(([name, { version }]) =>
    listRows(name, rowCount).map((row) => row.replace(/,.*/, `,${version}`)),
  );

async function deploy(version: number): Promise<void> {
  await shop.build(version);
  deployedVersion = version;
  replicas = ports.map((port) => shop.start([process.execPath, 'dist/main.js'], { ...env, PORT: String(port) }));
  for (const { child, stdout } of replicas)
    await until('a replica has started', async () => child.exitCode !== null || /successfully/.test(stdout()), waitMs);
  expect(replicas.map(({ child }) => child.exitCode)).toEqual([null, null]);
}

async function killReplicas(): Promise<void> {
  signalAll(listDescendants(...replicas.map(({ child }) => child.pid!)), 'SIGKILL');
  await Promise.all(replicas.splice(0).map(({ ended }) => ended));
}

/** Sends the uploads at the same time. The repetition of an upload goes to the other replica. */
const send = (names: readonly string[]) =>
  Promise.all(
    names.map(async (name) => {
      const isRepeated = uploads.has(name);
      if (!isRepeated) uploads.set(name, { version: deployedVersion, jobs: [] });
      const replica = Number(name.slice(1)) + Number(isRepeated);
      const job = await browser.upload(name, listRows(name, rowCount), replica);
      uploads.get(name)!.jobs.push(job);
    }),
  );

/** Returns the versions of the uploads that have some of their rows, but not all. */
const listUnfinishedVersions = () =>
  query(`select distinct version from run group by version, left(sku, -4) having count(distinct sku) < ${rowCount}`);

async function waitForRuns(count: number): Promise<void> {
  const goal = (await countRuns()) + count;
  await until(`${count} more rows have run`, async () => (await countRuns()) >= goal, waitMs);
}

async function waitForSummaries(): Promise<void> {
  await until('each upload has a summary', async () => new Set(readSummaries()).size >= uploads.size, waitMs);
}

async function expectOneJobForEachUpload(): Promise<void> {
  const { jobs } = JSON.parse(await das('jobs --all --last 200 --json')) as { jobs: JobView[] };
  const stored = jobs
    .filter(({ name }) => name === 'import')
    .map(({ id, metadata }) => `${String(metadata?.['email'])} ${id}`);
  const received = [...uploads].flatMap(([name, upload]) => upload.jobs.map((id) => `${name}@example.com ${id}`));
  expect(stored).toHaveLength(uploads.size);
  expect(new Set(received)).toEqual(new Set(stored));
}

beforeAll(async () => {
  postgres = await startTestPostgres();
  await startCluster();
  const [, token = '', url = ''] = /echo (\S+) \| das login (\S+)/.exec(await das('token create shop'))!;
  env = { DATABASE_URL: (await postgres.freshDatabase()).url, DAS_URL: url, DAS_TOKEN: token };
  await queryOnce(env.DATABASE_URL, shopTables);
  const port = await findFreePorts(2);
  ports = [port, port + 1];
  browser = new ShopBrowser(ports);
  await deploy(1);
}, waitMs);

afterAll(async () => {
  await killReplicas();
  await das('down').finally(() => postgres?.close());
}, waitMs);

it(
  'runs each row and each handler exactly once without a fault',
  async () => {
    await send([...listNames(0, 9), ...listNames(0, 5)]);
    await waitForSummaries();
    // A second delivery of an earlier job would come before this summary.
    await send(['u9', 'u8']);
    await waitForSummaries();

    expect(readSummaries()).toEqual(listSummaries());
    expect(await query('select sku, version from run')).toEqual(listRuns().sort());
    await expectOneJobForEachUpload();
    expect(browser.refusals).toEqual([]);
  },
  waitMs,
);

it('responds with 404 to an unknown job', async () => {
  const url = `http://localhost:${ports[0]}/imports/j-aaaaaaaaaa`;
  expect((await fetch(`${url}/progress`)).status).toBe(404);
  expect((await fetch(`${url}/retry`, { method: 'POST' })).status).toBe(404);
});

it(
  'finishes each upload with its own version, while the replicas are killed and replaced, and the cluster stops and crashes',
  async () => {
    // At this pace, the uploads need minutes.
    await query('update pause set seconds = 2');
    await send([...listNames(10, 30), ...listNames(10, 15)]);
    const streams: Progress[][] = [];
    const following = browser.follow(uploads.get('u29')!.jobs[0]!, streams);
    await until('the browser has an event', async () => streams.flat().length > 0);
    await until('a job is half done', async () => (await listUnfinishedVersions()).length > 0, waitMs);

    await killReplicas();
    expect(await listUnfinishedVersions()).toEqual(['1']);
    await waitForRuns(5);
    await deploy(2);
    expect(await listUnfinishedVersions()).toEqual(['1']);
    await send([...listNames(30, 45), ...listNames(5, 20)]);
    await until('both versions have jobs half done', async () => (await listUnfinishedVersions()).length > 1, waitMs);

    await das('down');
    expect(await listUnfinishedVersions()).toEqual(['1', '2']);
    await startCluster();
    await waitForRuns(5);
    killCluster();
    expect(await listUnfinishedVersions()).toEqual(['1', '2']);
    await query('update pause set seconds = 0');
    await Promise.all([send([...listNames(45, 50), ...listNames(25, 35)]), startCluster()]);
    await Promise.all([waitForSummaries(), following]);

    expect(uploads.size).toBe(50);
    await expectOneJobForEachUpload();
    expect(await query('select distinct sku, version from run')).toEqual(listRuns().sort());
    // Some rows have run twice, so the upsert was needed.
    expect(await countRuns()).toBeGreaterThan(50 * rowCount);
    const rows = [...uploads.keys()].flatMap((name) => listRows(name, rowCount));
    expect(await query('select * from product')).toEqual(rows.sort());
    expect([...new Set(readSummaries())]).toEqual(listSummaries());
    const counts = streams.flat().map(({ done }) => done);
    expect(streams.length).toBeGreaterThan(1);
    expect(counts).toEqual(counts.toSorted((a, b) => a - b));
    expect(streams.flat().at(-1)).toEqual({ state: 'succeeded', done: rowCount, failed: 0, total: rowCount });
    expect(replicas.map(({ child }) => child.exitCode)).toEqual([null, null]);
  },
  2 * waitMs,
);

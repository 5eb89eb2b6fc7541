// @tier ci
import { readState } from '@das/cluster-home';
import { api } from '@das/contracts';
import { createTestFolder } from '@das/testing/folder';
import { addDasToPath } from '../support/das-on-path.js';
import { clusterForTests, userHome, writeFiles } from '../support/harness.js';
import { listDescendants } from '../support/processes.js';
import { burstProject } from './burst-programs.js';
import { Project } from './project.js';

const running = clusterForTests({ nodes: 1, slots: 2, split: false });
const project = new Project(createTestFolder());
/** The nightly run sets a larger number. */
const jobs = Number(process.env['BURST_JOBS'] ?? 300);

const run = async (...words: string[]) =>
  JSON.parse(
    await project.run(['node', ...words], { ...userHome, DAS_HOME: running.home, PATH: addDasToPath(project.folder) }),
  );

beforeAll(async () => {
  await project.install();
  await writeFiles(project.folder, burstProject);
});

it('runs each of many simultaneous submissions of new code once, with few processes, and keeps listing jobs', async () => {
  const { pid } = (await readState(running.home))!.nodes[0]!.process!;
  const countProcesses = () => listDescendants(pid).length;
  const before = countProcesses();
  let processes = before;
  let isOver = false;
  const burst = run('burst.js', String(jobs)).finally(() => (isOver = true));
  while (!isOver) {
    await running.node(1).call(api.listJobs, { limit: 1 });
    processes = Math.max(processes, countProcesses());
    await Promise.race([burst, new Promise((resolve) => setTimeout(resolve, 200))]);
  }
  const numbers = Array.from({ length: jobs }, (_, n) => n);
  expect(await burst).toEqual({ results: numbers, mails: numbers });
  expect(processes - before).toBeLessThan(30);
}, 900_000);

it('gives an application the stack, the causes and the code of the error of an item, without secrets', async () => {
  const { load, connect, leak } = await run('errors.js');
  const refused = { code: 'ECONNREFUSED', message: expect.stringContaining('connect ECONNREFUSED 127.0.0.1') };
  const fetchFailed = { name: 'TypeError', cause: refused };
  const aggregated = { code: 'ECONNREFUSED', message: 'connect ECONNREFUSED ::1:9; connect ECONNREFUSED 127.0.0.1:9' };
  expect(load).toMatchObject([{ cause: fetchFailed }, { cause: fetchFailed }]);
  expect(load[1].message).toMatch(/fetch failed\ncaused by: .*ECONNREFUSED.*\nhint: [^\n]*whose localhost is the node/);
  expect(load[1].message).not.toContain('network: true');
  expect(connect).toMatchObject([{ cause: aggregated }, { cause: aggregated }]);
  expect(leak[0].cause.stack).toMatch(/at .*leak .*work\.js:9/);
  expect(leak[0].cause.cause.message).toMatch(/^key \*+$/);
  expect(JSON.stringify(leak)).not.toContain('hunter2');
});

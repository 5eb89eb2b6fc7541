// @tier ci
import { api } from '@das/contracts';
import { countBusiestSecond, countOverlap, readRuns, submit } from '../jobs/quotas.js';
import { clusterForTests, until } from '../support/harness.js';
import { findRoles, parseNodeNumber } from './work.js';

const running = clusterForTests({ nodes: 3, slots: 1, split: false, detectors: 'real', sandbox: true });

it('keeps quotas, the order of each tenant and a start time while the leader is killed', async () => {
  const { leader, others } = await findRoles(running.node(1));
  const [rest, other] = others.map((name) => running.node(parseNodeNumber(name)));
  const common = { itemsPerSlot: 10, params: { ms: 150 }, quotas: [{ key: 'pool', rate: '15/s', concurrency: 3 }] };
  const delayed = await submit(rest!, 1, { ...common, delayMs: 15_000 });
  const submitLine = async (tenant: string) => {
    const options = { ...common, tenant, perTenant: { concurrency: 1 } };
    const jobs = [];
    for (let no = 0; no < 20; no += 1) jobs.push(await submit(no % 2 === 0 ? rest! : other!, 1, options));
    return jobs;
  };
  const lines = await Promise.all(['a', 'b', 'c', 'd'].map(submitLine));
  await until('some jobs have run', async () => (await rest!.call(api.getJob, { job: lines[0]![3]!.id })).finishedAt);
  await running.cluster.getNode(leader).kill('SIGKILL');

  const runs = await Promise.all(lines.map((jobs) => readRuns(rest!, jobs)));
  for (const ofTenant of runs)
    expect(ofTenant.filter(({ start }, no) => start < (ofTenant[no - 1]?.end ?? 0))).toEqual([]);
  expect(countOverlap(runs.flat())).toBeLessThanOrEqual(3);
  expect(countBusiestSecond(runs.flat())).toBeLessThanOrEqual(15 + 1);
  expect((await readRuns(rest!, [delayed]))[0]!.start).toBeGreaterThanOrEqual(Date.parse(delayed.startAt!) - 1);
}, 180_000);

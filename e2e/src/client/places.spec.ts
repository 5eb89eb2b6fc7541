// @tier ci
import { api } from '@das/contracts';
import { createTestFolder } from '@das/testing/folder';
import { addDasToPath } from '../support/das-on-path.js';
import { clusterForTests, userHome, writeFiles } from '../support/harness.js';
import { placeProject } from './place-programs.js';
import { Project } from './project.js';

const running = clusterForTests({ nodes: 1, slots: 2, split: false });
const project = new Project(createTestFolder());

const run = async (...words: string[]) =>
  JSON.parse(
    await project.run(['node', ...words], { ...userHome, DAS_HOME: running.home, PATH: addDasToPath(project.folder) }),
  );

beforeAll(async () => {
  await project.install();
  await writeFiles(project.folder, placeProject);
});

it('lets 100 jobs wait at the same time on two slots, each with its own log, trace and context', async () => {
  const seen: Array<Record<'name' | 'id' | 'job' | 'tenant' | 'traceparent', string>> = await run('barrier.js');
  expect(seen).toHaveLength(100);
  for (const { name, id, job, tenant, traceparent } of seen) {
    expect(traceparent).toContain(`0${Buffer.from(name).toString('hex')}-`);
    expect({ job, tenant }).toEqual({ job: id, tenant: name });
    const { lines } = await running.node(1).call(api.listLogLines, { job: id });
    expect(lines.map(({ text }) => text)).toEqual([`before ${name}`, `after ${name}`]);
  }
});

it('keeps jobs that hang, fail, time out or are cancelled from affecting their neighbours', async () => {
  expect(await run('neighbours.js')).toEqual({
    third: 'succeeded',
    ends: ['cancelled', 'failed', 'failed'],
    hanging: ['succeeded', 'succeeded'],
    effects: { n0: 1, n1: 1, third: 1, cancelled: 1, failing: 1, late: 1 },
  });
});

it('repeats no finished item after a crash', async () => {
  const { finished, crashed, others, effects } = await run('crash.js', '1');
  expect(new Set([...finished, crashed, ...others])).toEqual(new Set(['succeeded']));
  expect(effects.slice(0, 5)).toEqual([1, 1, 1, 1, 2]);
  expect(Math.max(...effects)).toBe(2);
});

it('repeats no item at all after a crash with retries: 0', async () => {
  const { finished, crashed, effects } = await run('crash.js', '0');
  expect({ finished, crashed }).toEqual({ finished: Array(4).fill('succeeded'), crashed: 'failed' });
  expect(effects).toEqual(Array(10).fill(1));
});

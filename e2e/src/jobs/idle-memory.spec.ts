// @tier ci
import { clusterForTests } from '../support/harness.js';
import { runJob, scripts, toSharingJob } from './shared-workers.js';

/* As root, cgroups enforce the limit of the node. For an ordinary user, the reaper does. */
const running = clusterForTests({ sandbox: true, nodes: 1, slots: 1, env: { DAS_MEMORY_MB: '600' } });

const run = (script: string, order: string | number) =>
  runJob(running.node(1), toSharingJob(scripts.python, [order], { params: { script }, context: { ms: 200 } }));
const findWorker = async (script: string, order: string | number) => (await run(script, order)).reports[0]?.worker;

it('idle workers give way to a running item, which is not killed for them', async () => {
  // Each is smaller than the item, so the kernel would choose the item.
  const oldest = await findWorker('oldest', 'keep 120');
  for (const script of ['older', 'old']) await findWorker(script, 'keep 120');
  const newest = await findWorker('newest', 'keep 20');

  const large = await run('large', 'use 400');

  expect(large).toMatchObject({ state: 'succeeded' });
  expect((await running.node(1).parts(large.id)).map(({ part }) => part)).toEqual(['map:0-1']);
  expect(await findWorker('newest', 1)).toBe(newest);
  expect(await findWorker('oldest', 1)).not.toBe(oldest);
});

it('one warning explains why the workers of two scripts replace each other', async () => {
  const notes: string[] = [];
  for (let round = 0; round < 6; round++) {
    const first = await run('first', 'keep 350');
    expect(first.state).toBe('succeeded');
    expect((await run('second', 'keep 350')).state).toBe('succeeded');
    const events = await (await running.node(1).get(`/v1/jobs/${first.id}/events`)).text();
    notes.push(...(events.match(/stopped and started again[^"]*/g) ?? []));
  }
  expect(notes).toEqual([expect.stringContaining('DAS_MEMORY_MB')]);
});

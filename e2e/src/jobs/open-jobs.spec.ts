// @tier ci
import { type Problem, api } from '@das/contracts';
import { requestOverBus } from '../support/bus-requests.js';
import { clusterForTests, shared, lines, parseLines, script, until } from '../support/harness.js';

const running = clusterForTests(shared.twoNodes);

const code = script(
  [
    'import os, time',
    'def map(item):',
    '    if item == "crash": os._exit(3)',
    '    if item == "slow": time.sleep(600)',
    '    return item',
  ].join('\n'),
);
const open = async (more: object = {}): Promise<string> =>
  (await running.node(1).submit({ code, input: { open: {} }, ...more })).id;

async function post(node: number, path: string, body?: string): Promise<[number, Problem]> {
  const response = await running.node(node).raw(`/v1/jobs/${path}`, { method: 'POST', body });
  return [response.status, (await response.json()) as Problem];
}
const waitForItems = (job: string, count: number) =>
  until(`${count} finished items`, async () => {
    const { items } = await running.node(1).view(job);
    return items.committed + items.failed === count && items;
  });

it('an open job takes each item once from any node, over REST and NATS, and ends after its seal', async () => {
  const job = await open();
  expect(await running.node(2).view(job)).toMatchObject({ state: 'running', items: { total: 0, final: false } });
  for (const node of [1, 2]) expect(await post(node, `${job}/items?from=0`, '1\n2')).toEqual([200, { items: 2 }]);
  for (const from of [0, 1, 3])
    expect(await post(2, `${job}/items?from=${from}`, '7\n')).toMatchObject([
      409,
      { code: 'ITEMS_CONFLICT', expected: '2' },
    ]);
  expect(await post(1, `${job}/items?from=2`, '3\n{')).toMatchObject([400, { code: 'INPUT_NOT_JSON', line: 2 }]);
  const large = await requestOverBus(running, 'jobs.add', { job, from: 2, items: Array(2).fill('a'.repeat(600_000)) });
  expect(large.json()).toMatchObject({ code: 'PAYLOAD_TOO_LARGE', hint: expect.stringContaining('divide') as string });
  const latin1 = {
    method: 'POST',
    body: Buffer.from('"é"', 'latin1'),
    headers: { 'content-type': 'application/json' },
  };
  expect(await (await running.node(1).raw('/v1/jobs', latin1)).text()).toContain('not UTF-8');
  const missing = `${job}/items?from=2&objects=${'0'.repeat(64)}`;
  expect(await post(1, missing, '3')).toMatchObject([404, { code: 'OBJECT_NOT_FOUND' }]);
  await waitForItems(job, 2);
  const added = await requestOverBus(running, 'jobs.add', { job, from: 2, items: [{ a: 3 }] });
  expect(added.json()).toEqual({ items: 3 });
  expect(await running.node(2).call(api.renewLease, { job })).toEqual({ state: 'running', sealed: false, items: 3 });
  expect(await post(2, `${job}/seal?items=2`)).toMatchObject([409, { code: 'ITEMS_CONFLICT', expected: '3' }]);
  expect(await running.node(2).call(api.sealJob, { job, items: 3 })).toEqual({ items: 3 });
  expect((await running.waitForEnd(job)).state).toBe('succeeded');
  expect((await requestOverBus(running, 'jobs.seal', { job, items: 3 })).json()).toEqual({ items: 3 });
  expect(await post(1, `${job}/items?from=3`, '4')).toMatchObject([409, { code: 'JOB_CLOSED' }]);
  expect(parseLines(await running.node(2).results(job))).toEqual([1, 2, { a: 3 }]);
});

it('an item that crashes its worker or never ends does not stop the items around it', async () => {
  const job = await open({ retries: 0 });
  await post(
    1,
    `${job}/items?from=0`,
    lines(100, (item) => item),
  );
  await waitForItems(job, 100);
  await post(
    1,
    `${job}/items?from=100`,
    lines(102, (item) => (item === 10 ? 'crash' : item === 50 ? 'slow' : item)),
  );
  expect(await waitForItems(job, 201)).toMatchObject({ committed: 200, failed: 1 });
  expect((await running.node(1).cancel(job)).state).toBe('cancelled');
});

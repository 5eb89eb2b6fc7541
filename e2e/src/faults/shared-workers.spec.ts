// @tier ci
import { type JobView, api } from '@das/contracts';
import { type Report, createHeaders, readLog, scripts, toSharingJob } from '../jobs/shared-workers.js';
import { clusterForTests, parseLines, until, waitForEnd } from '../support/harness.js';
import type { Rest } from '../support/rest.js';
import { findRoles, parseNodeNumber } from './work.js';

const running = clusterForTests({
  sandbox: true,
  detectors: 'real',
  env: { DAS_INITIAL_CONFIG: 'election-preempt=off' },
});

const jobCount = 200;
const rows = [1, 2, 3, 4];

/** Every tenth job misbehaves in one of these ways. The value is the code of its failure. */
const troubles = {
  cancelled: { items: [1, 'hang'], options: {}, code: 'JOB_CANCELLED' },
  timeout: { items: [1, 'hang'], options: { timeoutMs: 500 }, code: 'ITEM_TIMEOUT' },
  crash: { items: [1, 'crash'], options: {}, code: 'ITEM_CRASHED' },
  error: { items: [1, 'throw'], options: {}, code: 'ITEM_RAISED' },
};
const findTrouble = (number: number) => (number % 10 === 0 ? Object.values(troubles)[(number / 10) % 4] : undefined);

/** A node refuses jobs while it has no leader. With the key, a repeated request creates no second job. */
async function submit(rest: Rest, number: number): Promise<JobView> {
  const { items = rows, options = {} } = findTrouble(number) ?? {};
  const code = number % 3 === 0 ? scripts.python : scripts.javascript;
  const upload = toSharingJob(code, items, { context: { factor: number, ms: 5 }, ...options });
  const headers = createHeaders();
  const job = await until('the job is accepted', () => rest.call(api.submitJob, {}, { upload, headers }));
  if (findTrouble(number) === troubles.cancelled) {
    await until('its second item runs', async () => (await readLog(rest, job.id)).includes('hanging'));
    await until('the job is cancelled', () => rest.cancel(job.id));
  }
  return job;
}

async function expectSerialResult(rest: Rest, { id, state, traceId }: JobView, number: number): Promise<void> {
  expect({ number, state }).toEqual({ number, state: 'succeeded' });
  const reports = parseLines<Report>(await rest.results(id));
  const trace = expect.stringContaining(traceId!);
  expect(reports).toMatchObject(rows.map((row) => ({ value: row * number, job: id, trace })));
}

it('200 jobs on shared workers keep their own results and logs, while others fail and nodes are killed', async () => {
  const { leader, term, others } = await findRoles(running.node(1));
  const rest = running.node(parseNodeNumber(others[0]));
  const submitting: Promise<JobView>[] = [];
  const submitUpTo = (end: number): Promise<JobView> => {
    while (submitting.length < end) submitting.push(submit(rest, submitting.length));
    return submitting.at(-1)!;
  };

  await submitUpTo(60);
  await running.cluster.getNode(others[1]).kill('SIGKILL');
  await running.cluster.getNode(others[1]).restart();
  await submitUpTo(140);
  await running.cluster.getNode(leader).kill('SIGKILL');
  await submitUpTo(jobCount);

  for (const [number, { id }] of (await Promise.all(submitting)).entries()) {
    const view = await waitForEnd(rest, id);
    const trouble = findTrouble(number);
    if (trouble === undefined) await expectSerialResult(rest, view, number);
    else expect({ number, code: view.failure?.code }).toEqual({ number, code: trouble.code });
    const printedBy = new Set((await readLog(rest, id)).match(/\S+(?= \d$)/gm));
    expect([...printedBy].filter((job) => job !== id)).toEqual([]);
  }
  expect((await findRoles(rest)).term).toBeGreaterThan(term);
});

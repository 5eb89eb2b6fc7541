// @tier release
// The default mode under faults: a submitter with two local nodes, and a second machine with a remote node.
import { setTimeout as pause } from 'node:timers/promises';
import type { PartView } from '@das/contracts';
import { type Rng, createRng } from '@das/kernel';
import { explainFailures, testSeed } from '@das/testing/run';
import { faults } from '../remote/faults.js';
import { cutLink, listProcesses } from '../remote/link.js';
import { MovingJob } from '../remote/moving-job.js';
import { holdLocally } from '../remote/places.js';
import { RemoteSite } from '../remote/site.js';
import { until, waitForEnd } from '../support/harness.js';
import { findProcesses, signalAll, suspend } from '../support/processes.js';

const slots = { 'node-1': 2, 'node-2': 2, 'lab-2': 4 };
const site = new RemoteSite(slots['lab-2'], { nodes: 2, slots: slots['node-1'], detectors: {} });

/** `tools/reliability.mjs` asks for more faults. */
const faultCount = Number(process.env['FAULTS'] ?? 4);
/** `tools/reliability.mjs` asks for a longer outage. */
const outageSeconds = Number(process.env['OUTAGE_SECONDS'] ?? 0);
const faultsPerJob = 20;
/** The slots finish about this many items from one fault to the next. */
const itemsPerFault = 50;
const gapMs = { min: 200, max: 1_500 };

function shuffle<T>(values: readonly T[], rng: Rng): T[] {
  const result = [...values];
  for (let last = result.length - 1; last > 0; last -= 1) {
    const other = Math.floor(rng() * (last + 1));
    [result[last], result[other]] = [result[other]!, result[last]!];
  }
  return result;
}

/** No kind of fault is repeated before all others were used. */
function planJobs(rng: Rng): string[][] {
  const names: string[] = [];
  while (names.length < faultCount) names.push(...shuffle(Object.keys(faults), rng));
  return Array.from({ length: Math.ceil(faultCount / faultsPerJob) }, (_, job) =>
    names.slice(0, faultCount).slice(job * faultsPerJob, (job + 1) * faultsPerJob),
  );
}

const waitUntilSlotsWork = (job: MovingJob): Promise<unknown> =>
  Promise.all(
    Object.entries(slots).map(([node, count]) =>
      until(`all slots of ${node} run items`, async () => job.listRunning(node).length >= count),
    ),
  );

describe('items that must not repeat, under random faults', () => {
  const jobs = planJobs(createRng(testSeed)).map((names, run) => ({ names, run }));

  it.each(jobs)('each runs once unless das names it, and no slot stays idle (job $run)', async ({ names, run }) => {
    const job = new MovingJob(site, (names.length + 1) * itemsPerFault);
    const rng = createRng(testSeed + run);
    explainFailures(
      () => `faults: ${names.join('; ')}\n${job.countWaiting()} items wait\n${job.readNotes().slice(-4_000)}`,
    );
    await job.submit();
    await waitUntilSlotsWork(job);
    for (const name of names) {
      await pause(gapMs.min + rng() * (gapMs.max - gapMs.min));
      await faults[name]!({ site, job, rng });
    }
    await waitUntilSlotsWork(job);
    const violations = await job.finish();
    process.stdout.write(`job ${run}, ${names.length} faults: ${violations.length} violations (${names.join('; ')})\n`);
    expect(violations).toEqual([]);
  });
});

describe('a cut link', () => {
  /** An item waits until the test ends its `sleep`. So a repeated item would never end. */
  const seconds = `1000.${process.pid}`;
  const listSleeping = (): number[] => findProcesses('cmdline', `sleep\0${seconds}\0`);
  const countAttempts = async (state: string): Promise<number> =>
    (await site.listAttempts()).filter((attempt) => attempt.state === state).length;

  it('repeats no remote item, whether it ends during the outage or afterwards', async () => {
    const line = `das run --node lab-2 --set items-per-part=1 'sleep ${seconds}; echo x >> o{}' ::: 1 2 3 4`;
    const ended = site.terminal.shell(line);
    await until('all items run', async () => listSleeping().length === 4);
    const sleeping = listSleeping();
    const before = await site.listAttempts();
    {
      using _cut = cutLink(site.machines);
      await until('the leader has given the node up', async () => (await countAttempts('live')) === 0);
      signalAll(sleeping.slice(0, 2), 'SIGKILL');
      await pause(outageSeconds * 1_000);
    }
    await until('two parts are committed', async () => (await countAttempts('committed')) === 2);
    expect(listSleeping()).toEqual(sleeping.slice(2));
    signalAll(sleeping.slice(2), 'SIGKILL');
    await waitForEnd(site.rest, 'last');
    expect(await site.listAttempts()).toHaveLength(before.length);
    expect((await ended).code).toBe(0);
    expect(await site.run('cat o1 o2 o3 o4')).toBe('x\nx\nx\nx');
  });
});

describe('a paused submitter', () => {
  const items = 24;
  const isSettled = ({ state, attempts }: PartView): boolean =>
    state === 'committed' || attempts.some(({ node }) => node !== 'lab-2');

  it('leaves the remote node all items that have not begun locally', async () => {
    const { prelude, release } = holdLocally(site);
    const line = `das run --set items-per-part=1 'eval "$HOLD"; sleep 1; echo {}' ::: {1..${items}}`;
    const ended = site.terminal.shell(`${prelude}; ${line}`);
    await until('the remote node works', site.hasCommitted);
    {
      using _pause = suspend(listProcesses(site.machines.first));
      // The term of the leader expires in this time.
      await pause(Math.max(outageSeconds, 10) * 1_000);
    }
    await until('only the local items are open', async () => {
      const parts = await site.rest.parts('last');
      return parts.length === items && parts.every(isSettled);
    }).finally(release);
    const { code, stdout } = await ended;
    expect({ code, stdoutLength: stdout.trim().split('\n').length }).toEqual({ code: 0, stdoutLength: items });
  });
});

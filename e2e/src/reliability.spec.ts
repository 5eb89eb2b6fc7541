// @tier slice
// The default mode under faults: a submitter with two nodes in place, and a second machine that runs a copy.
import { setTimeout as pause } from 'node:timers/promises';
import { type Rng, createRng } from '@das/kernel';
import { shuffle } from '@das/reliability';
import { explainFailures, testSeed } from '@das/testing/run';
import { faults } from './copy/faults.js';
import { cutLink } from './copy/link.js';
import { MovingJob } from './copy/moving-job.js';
import { CopySite } from './copy/site.js';
import { until, waitForEnd } from './harness.js';
import { findProcesses, signalAll } from './processes.js';

const slots = { 'node-1': 2, 'node-2': 2, 'lab-2': 4 };
const site = new CopySite('r', slots['lab-2'], { nodes: 2, slots: slots['node-1'], detectors: {} });

/** `tools/reliability.mjs` asks for more faults, and for a longer outage. */
const [faultCount, outageSeconds] = [Number(process.env['FAULTS'] ?? 4), Number(process.env['OUTAGE_SECONDS'] ?? 0)];
const faultsPerJob = 10;
/** The slots finish fewer items during one fault, and during the check of the slots. So items wait until the job is told to hurry. */
const [itemsPerFault, spareItems] = [100, 600];
const gapMs = { min: 300, max: 2_000 };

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
    const [job, rng] = [new MovingJob(site, spareItems + names.length * itemsPerFault), createRng(testSeed + run)];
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
    const { violations, excused } = await job.finish();
    process.stdout.write(`job ${run}: ${names.join('; ')}; ${excused.length} items repeated after a copy\n`);
    expect(violations).toEqual([]);
  });
});

describe('a cut link', () => {
  /** An item waits until the test ends its `sleep`. So a repeated item would never end. */
  const seconds = `1000.${process.pid}`;
  const listSleeping = (): number[] => findProcesses('cmdline', `sleep\0${seconds}\0`);
  const countAttempts = async (state: string): Promise<number> =>
    (await site.listAttempts()).filter((attempt) => attempt.state === state).length;

  it('repeats no item of a copy, whether it ends during the outage or afterwards', async () => {
    const line = `das run --node lab-2 --set items-per-part=1 'sleep ${seconds}; echo x >> o{}' ::: 1 2 3 4`;
    const ended = site.terminal.shell(line);
    await until('all items run', async () => listSleeping().length === 4);
    const sleeping = listSleeping();
    {
      using _cut = cutLink(site.machines);
      await until('the leader has given the node up', async () => (await countAttempts('live')) === 0);
      signalAll(sleeping.slice(0, 2), 'SIGKILL');
      await pause(outageSeconds * 1_000);
    }
    await until('two parts are committed', async () => (await countAttempts('committed')) === 2);
    await until('the other parts are assigned again', async () => (await countAttempts('live')) === 2);
    expect(listSleeping()).toEqual(sleeping.slice(2));
    signalAll(sleeping.slice(2), 'SIGKILL');
    await waitForEnd(site.rest, 'last');
    expect([(await ended).code, await site.run('cat o1 o2 o3 o4')]).toEqual([0, 'x\nx\nx\nx']);
  });
});

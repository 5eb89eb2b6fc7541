// @tier release
import { setTimeout as pause } from 'node:timers/promises';
import { type Rng, createRng } from '@das/kernel';
import { checkParts, checkResult, createExpectedJob, drawShape } from '@das/reliability';
import { testSeed } from '@das/testing/run';
import { type FaultName, faults } from './faults.js';
import { SmallJobs, waitForJob } from './load.js';
import { type Servers, listOthers, machines, serversForTests, testMs } from './servers.js';

const runs = Array.from({ length: Number(process.env['FAULT_RUNS'] ?? 1) }, (_, index) => index);
/** The job needs this time on all slots without faults (s). The faults make it longer. */
const jobSeconds = 45;
const slots = 6;
/** A short fault is over before the lease of Patroni, and a long one causes a failover. */
const downMs = { min: 2_000, max: 35_000 };

const choose = <T>(values: readonly T[], rng: Rng): T => values[Math.floor(rng() * values.length)]!;

/** Causes one fault of a whole machine, and waits until the cluster is complete again. Every second fault hits the primary. */
async function causeFault(servers: Servers, rng: Rng): Promise<string> {
  const primary = await servers.waitUntilComplete();
  const machine = choose([primary, primary, ...listOthers(primary)], rng);
  const fault = choose(Object.keys(faults) as FaultName[], rng);
  const forMs = downMs.min + rng() * (downMs.max - downMs.min);
  await faults[fault].begin(servers, machine);
  await pause(forMs);
  await faults[fault].end(servers, machine);
  await servers.waitUntilComplete();
  return `${machine === primary ? 'the primary' : 'a standby'} ${fault} for ${Math.round(forMs / 1_000)} s`;
}

async function performRun(servers: Servers, seed: number): Promise<void> {
  const rng = createRng(seed);
  const { submission, expected, items } = createExpectedJob(drawShape(rng), jobSeconds, slots);
  const contact = choose(machines, rng);
  using small = new SmallJobs(servers);
  const { id } = await servers.ask(contact, (rest) => rest.submit(submission));
  const follower = servers.das(contact, 'results', id, '--follow');
  let followed = '';
  follower.child.stdout?.on('data', (chunk) => (followed += String(chunk)));
  const caused: string[] = [];
  while (caused.length < 3 && follower.child.exitCode === null) {
    await pause(1_000 + rng() * 4_000);
    caused.push(await causeFault(servers, rng));
  }
  const { state, failure } = await waitForJob(servers, contact, id);
  await small.expectAll(contact);
  process.stdout.write(
    `seed ${seed}: ${caused.join(', ')}; ${items} items, ${small.count} small jobs, longest pause ${small.pauseMs} ms\n`,
  );
  expect({ state, failure, caused: caused.length > 0 }).toEqual({ state: 'succeeded', caused: true });
  if ((await follower.ended) !== 0) throw new Error(`das results failed: ${follower.out().slice(-1_000)}`);
  expect([
    ...checkResult('the stored result', expected, await servers.ask(contact, (rest) => rest.results(id))),
    ...checkResult('the followed result', expected, followed),
    ...checkParts(await servers.ask(contact, (rest) => rest.parts(id)), items),
  ]).toEqual([]);
}

describe('a job on three machines that fail at random', () => {
  const withServers = serversForTests();

  it.each(runs)(
    'loses no result and repeats none (run %d)',
    (run) => withServers((servers) => performRun(servers, testSeed + run)),
    testMs,
  );
});

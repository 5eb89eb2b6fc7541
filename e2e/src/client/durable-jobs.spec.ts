// @tier ci
import { type JobView, api } from '@das/contracts';
import type { Server } from '@das/embedded-servers';
import { createTestFolder } from '@das/testing/folder';
import { findRoles } from '../faults/work.js';
import { type Order, counterForTests } from '../jobs/effects/counter.js';
import { clusterForTests, until, writeFiles } from '../support/harness.js';
import { durableProject } from './durable-programs.js';
import { Project } from './project.js';

const running = clusterForTests({ nodes: 3, slots: 1, split: false, detectors: 'real', sandbox: true });
const counter = counterForTests();
const project = new Project(createTestFolder());

/** Each fault has a stage with this many jobs. */
const stageJobs = 1_000;
/** These items of a stage wait until its fault has happened, so the fault always meets running items. The other jobs go on meanwhile. */
const held = { from: 400, to: 420 };
const waitMs = 300_000;

/** Calls `release` as soon as its victim is dead, with the order for the first held item. Resolves when the victim is back. */
type Fault = (release: (order?: Order) => void) => Promise<void>;

beforeAll(async () => {
  await project.install();
  project.link('@nestjs', 'reflect-metadata', 'rxjs');
  await writeFiles(project.folder, durableProject);
});

const killNode =
  (findName: () => Promise<string>): Fault =>
  async (release) => {
    const node = running.cluster.getNode(await findName());
    await node.kill('SIGKILL');
    release();
    await node.restart();
  };

const killServer =
  (server: Server): Fault =>
  async (release) => {
    await server.kill();
    release();
    await server.restart();
  };

async function listAllJobs(cursor?: string): Promise<JobView[]> {
  const { jobs, next } = await until('the node lists jobs', () =>
    running.node(1).call(api.listJobs, { limit: 200, cursor }),
  );
  return next === undefined ? jobs : [...jobs, ...(await listAllJobs(next))];
}

/** Runs the program with one stage for each fault. The client sends its requests to the node `contact` until that fails. */
async function runStages(contact: string, faults: readonly Fault[]) {
  const gates = faults.map(() => Promise.withResolvers<Order | undefined>());
  const effects = counter.open(async (item, run) => {
    const at = item % stageJobs;
    if (run > 0 || at < held.from || at >= held.to) return {};
    const order = await gates[Math.floor(item / stageJobs)]!.promise;
    return (at === held.from && order) || {};
  });
  const urls = new Set([running.cluster.getNode(contact).rest, ...running.cluster.urls]);
  const access = { DAS_URL: [...urls].join(), DAS_TOKEN: running.cluster.token };
  const program = project.start(['node', 'shop.js', effects.url, `${faults.length}`, `${stageJobs}`], access);
  try {
    for (const [stage, fault] of faults.entries()) {
      const isHeld = () => [held.from, held.to].every((at) => effects.runs.has(stage * stageJobs + at));
      await until(`stage ${stage} runs`, async () => isHeld() || program.child.exitCode !== null, waitMs);
      await fault(gates[stage]!.resolve);
      program.child.kill('SIGUSR2');
    }
    await until('the program has ended', async () => program.child.exitCode !== null, waitMs);
    const { code, stdout, stderr } = await program.ended;
    if (code !== 0) throw new Error(`the program exited with ${code}:\n${stderr}`);
    const report: { jobs: Array<{ id: string; results: unknown[] }>; delivered: string[] } = JSON.parse(stdout);
    return { ...report, runs: effects.runs };
  } finally {
    program.child.kill('SIGKILL');
  }
}

it(
  'ends each of 5,000 acknowledged jobs once, while the node of the API, the leader, a worker, NATS and Postgres are killed',
  async () => {
    const [contact] = (await findRoles(running.node(1))).others;
    const { jobs, delivered, runs } = await runStages(contact, [
      killNode(async () => contact),
      killNode(async () => (await findRoles(running.node(1))).leader),
      async (release) => release({ end: 'crash' }),
      killServer(running.cluster.nats!),
      killServer(running.cluster.postgres!),
    ]);

    expect(jobs.map(({ results }) => results)).toEqual(Array.from({ length: 5 * stageJobs }, (_, n) => [n * n]));
    const ids = jobs.map(({ id }) => id).toSorted();
    const stored = await listAllJobs();
    expect(stored.map(({ id }) => id).toSorted()).toEqual(ids);
    expect(stored.filter(({ state }) => state !== 'succeeded')).toEqual([]);
    expect(delivered.toSorted()).toEqual(ids);

    const repeats = new Map<string, JobView['repeated']>(stored.map(({ id, repeated }) => [id, repeated]));
    const counts = jobs.map(({ id }, n) => ({ n, id, effects: runs.get(n)?.length ?? 0, repeated: repeats.get(id) }));
    const isExplained = ({ effects, repeated }: (typeof counts)[number]): boolean =>
      effects === 1 || (effects > 1 && repeated?.items === 1);
    expect(counts.filter((count) => !isExplained(count))).toEqual([]);
    // A fault can repeat only the jobs of the 100 callers that are open at that time.
    expect(stored.filter(({ repeated }) => (repeated?.items ?? 0) > 0).length).toBeLessThan(stageJobs);
    // The item that has killed its worker proves that the counter sees repeats.
    expect(counts[2 * stageJobs + held.from]!.effects).toBeGreaterThan(1);
  },
  3 * waitMs,
);

// @tier release
import { mkdtemp, readFile, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startProcess } from '../support/command-line.js';
import { needsCluster, repository } from '../support/harness.js';

needsCluster();

const [nodes, slots, churn, seconds] = [12, 20, 6, 2];

it(`${nodes} simulated executors complete their jobs under one leader, while ${churn} leave and ${churn} join`, async () => {
  const folder = await mkdtemp(join(tmpdir(), 'das-scale-'));
  try {
    const options = { nodes, slots, churn, seconds, 'event-seconds': seconds, 'item-ms': 500 };
    const words = Object.entries({ ...options, 'idle-seconds': 0, out: 'report.json' }).map(
      ([name, value]) => `--${name}=${value}`,
    );
    // Other tests can leave the leader without CPU time for longer than the default timeout.
    const env = { ...process.env, TMPDIR: folder, DAS_ELECTION_TIMEOUT_MS: '5000' };
    const command = [process.execPath, join(repository, 'bench/scale.mjs'), ...words];
    const { stderr } = await startProcess(command, folder, env).ended;
    const report = await readFile(join(folder, 'report.json'), 'utf8').catch(() => Promise.reject(new Error(stderr)));
    const { jobs } = JSON.parse(report) as { jobs: object[] };
    // If a busy machine stalls Postgres for 3 s, the same leader begins a new term. So only the benchmark forbids that.
    const outcome = { nodes, isComplete: true, leader: 'leader' };
    expect(jobs).toMatchObject([outcome, { ...outcome, event: `${churn} replaced` }]);
    expect(await readdir(folder)).toEqual(['report.json']);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}, 400_000);

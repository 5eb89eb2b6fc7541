// Runs inputs that no process may hold in memory, and records the highest memory of each kind of process.
import { readFile, rm } from 'node:fs/promises';
import { gzipSync } from 'node:zlib';
import { NodeClient } from '../../libs/api-client/dist/index.js';
import { api } from '../../libs/contracts/dist/index.js';
import { watchMemory } from '../lib/process-memory.mjs';
import { startCluster } from './builds.mjs';
import { copyWithDas, measureCopy, measureInclude, withTrial } from './workloads.mjs';

/** Uploads 1 GB of gzip lines as the items of a job, and cancels the job. */
async function measureGzip({ state, scale, signal }) {
  const token = (await readFile(state.tokenFile, 'utf8')).trim();
  const client = new NodeClient(state.nodes[0].rest, { authorization: `Bearer ${token}` });
  const line = (n) =>
    `${n} line ${(n * 2_654_435_761) % 2 ** 32} of a log, with enough text for about a hundred bytes in each line\n`;
  const packed = gzipSync(Array.from({ length: 100_000 }, (_, n) => line(n)).join(''), { level: 1 });
  const form = new FormData();
  form.set('spec', JSON.stringify({ code: { text: 'def map(line): pass' } }));
  form.set('input', new Blob(Array(Math.ceil(115 * scale)).fill(packed)), 'lines.gz');
  const from = performance.now();
  const { id } = await client.call(api.submitJob, {}, { upload: form, signal });
  const wallMs = performance.now() - from;
  await client.call(api.cancelJob, { job: id });
  return { wallMs };
}

const inputs = {
  '100,000 files of 1 kB, in and out': (trial) =>
    measureCopy(trial, { count: 100_000, bytes: 1_000 }, copyWithDas(trial)),
  'one file of 10 GB, in and out': (trial) =>
    measureCopy({ ...trial, scale: 1 }, { count: 1, bytes: Math.ceil(1e10 * trial.scale) }, copyWithDas(trial)),
  '1 GB of gzip lines, upload only': measureGzip,
  'one file of 1 GB with `--include`': (trial) => measureInclude(trial, 1e9),
};

export const processKinds = ['node', 'das run', 'das up', 'worker', 'Postgres', 'NATS'];

function findKind({ state }, pid, command) {
  if (pid === state.nodes[0].process.pid) return 'node';
  if (pid === state.supervisor.pid) return 'das up';
  if (pid === state.nats.process.pid) return 'NATS';
  if (/^\S*postgres\b/.test(command)) return 'Postgres';
  if (command.includes(' run --command ')) return 'das run';
  return /^(\S*\/)?(python|bwrap|cp )/.test(command) ? 'worker' : 'other';
}

/** Runs each input on a new cluster, so that the peaks of one input do not hide those of the next. Yields a row for each. */
export async function* measureLarge(build, scale, place) {
  for (const [title, measure] of Object.entries(inputs)) {
    console.error(`${title} …`);
    const cluster = await startCluster(build, place);
    const watch = watchMemory((pid, command) => findKind(cluster, pid, command));
    try {
      const times = await withTrial(place, { ...cluster, scale }, measure);
      yield { title, ...times, memoryMiB: watch.stop() };
    } finally {
      watch.stop();
      await cluster.stop();
      await rm(cluster.env.DAS_HOME, { recursive: true });
    }
  }
}

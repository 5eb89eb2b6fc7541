// Runs a job that copies a folder of files, and compares its throughput with `cp -r` and GNU parallel.
// `node bench/files.mjs [--files 1000] [--megabytes 5]`. A node is killed while the job runs. Also prints the peak memory of each kind of
// process, and the growth of a node that reads 1 GB of gzip lines. Writes the figures to bench/results/files.json. Needs `parallel`, and free disk space of six times the size of the files.
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { gzipSync } from 'node:zlib';
import { hashFile } from '../libs/bundles/dist/index.js';
import { api } from '../libs/contracts/dist/index.js';
import { withCluster } from './lib/cluster.mjs';
import { measureGrowth, watchMemory } from './lib/process-memory.mjs';
import { readOptions, getResultPath, writeReport } from './lib/report.mjs';

const { files, megabytes } = readOptions({ files: 1_000, megabytes: 5 });
const run = promisify(execFile);
const main = join(import.meta.dirname, '../apps/cli/dist/main.js');
const script = `import shutil

def map(file):
    shutil.copyfile(file["path"], file["name"])
`;

/** Runs `act` and then writes all data to the disk. Returns the throughput (MB/s). */
async function measure(act) {
  await run('sync');
  const from = performance.now();
  await act();
  await run('sync');
  return Math.round((files * megabytes * 1_000) / (performance.now() - from));
}

const digest = async (path) => (await hashFile(path)).sha256;

const folder = await mkdtemp(join(tmpdir(), 'das-files-'));
try {
  await mkdir(join(folder, 'in'));
  await mkdir(join(folder, 'parallel'));
  await writeFile(join(folder, 'copy.py'), script);
  const names = Array.from({ length: files }, (_, n) => `${n}.bin`);
  for (const name of names) await writeFile(join(folder, 'in', name), randomBytes(megabytes * 1_000_000));
  const inFolder = { cwd: folder, maxBuffer: 2 ** 26 };
  const figures = { cp: await measure(() => run('cp', ['-r', 'in', 'cp'], inFolder)) };
  await rm(join(folder, 'cp'), { recursive: true });
  figures.parallel = await measure(() =>
    run('bash', ['-c', "ls in | parallel --will-cite -j2 'cp in/{} parallel/{}'"], inFolder),
  );
  await rm(join(folder, 'parallel'), { recursive: true });
  const memory = await withCluster({ nodes: 3, slots: 2 }, async (das, cluster) => {
    const nodes = new Map(cluster.nodes.map(({ name }) => [cluster.getNode(name).pid, 'node']));
    const watch = watchMemory((pid, command) => {
      if (nodes.has(pid)) return 'node';
      if (command.includes(main)) return 'das run';
      return /postgres|nats-server/.exec(command)?.[0] ?? 'worker';
    });
    const env = { ...process.env, DAS_URL: cluster.urls[0], DAS_TOKEN_FILE: cluster.tokenFile };
    const job = ['run', 'copy.py', '--files', 'in', '--output-dir', 'out'];
    figures.das = await measure(async () => {
      const copied = run(process.execPath, [main, ...job], { ...inFolder, env });
      const killed = killMidway(das, cluster);
      await Promise.all([copied, killed]);
    });
    return watch.stop();
  });
  for (const name of names)
    if ((await digest(join(folder, 'in', name))) !== (await digest(join(folder, 'out', name))))
      throw new Error(`${name} is different`);
  console.log(`${files} files of ${megabytes} MB, copied with (MB/s):`, figures);
  console.log('highest memory of a process (MiB):', memory);
  const gzipGrowthMiB = await withCluster({ nodes: 1, slots: 2 }, measureGzipGrowth);
  console.log('growth of a node that reads 1 GB of gzip lines (MiB):', gzipGrowthMiB);
  const results = { files, megabytes, megabytesPerSecond: figures, memoryMiB: memory, gzipGrowthMiB };
  await writeReport(getResultPath('files.json'), results);
} finally {
  await rm(folder, { recursive: true, force: true });
}

/** Kills the last node when a third of the items is done. */
async function killMidway(das, cluster) {
  for (;;) {
    const [job] = (await das.call(api.listJobs, {})).jobs;
    if (job !== undefined && job.items.committed * 3 >= files) break;
    await new Promise((done) => setTimeout(done, 100));
  }
  await cluster.getNode('node-3').kill('SIGKILL');
}

/** Returns the growth of a node's memory (MiB) while it reads 1 GB of gzip lines. Before that, the node reads three small inputs. */
async function measureGzipGrowth(das, cluster) {
  const node = cluster.getNode('node-1');
  const line = (n) =>
    `${n} line ${(n * 2_654_435_761) % 2 ** 32} of a log, with enough text for about a hundred bytes in each line\n`;
  const packed = gzipSync(Array.from({ length: 100_000 }, (_, n) => line(n)).join(''), { level: 1 });
  const send = async (copies) => {
    const form = new FormData();
    form.set('spec', JSON.stringify({ code: { text: 'def map(line): pass' } }));
    form.set('input', new Blob(Array(copies).fill(packed)), 'lines.gz');
    const { id } = await das.call(api.submitJob, {}, { upload: form });
    await das.call(api.cancelJob, { job: id });
  };
  for (let n = 0; n < 3; n += 1) await send(2);
  return measureGrowth(node.pid, () => send(115));
}

// Measures the traffic of a sandbox job on a slow link: `node bench/slow-link.mjs [--megabits 10] [--files 16] [--mib 4]`.
// A node with 16 slots is behind a relay. It reads all files in one job, and writes as many bytes in another one. The figures go to
// bench/results/slow-link.json. Exit code 1 if an output is wrong, or if a job sends more than 1.2 times the size of its files.
import { chmodSync } from 'node:fs';
import { join } from 'node:path';
import { withFolder } from './lib/cluster.mjs';
import { createMachine } from './lib/pinned-machine.mjs';
import { getResultPath, readOptions, writeReport } from './lib/report.mjs';
import { findFreePort, openSlowLink } from './lib/slow-link.mjs';

const options = readOptions({ megabits: 10, files: 16, mib: 4 });
const bytes = options.files * options.mib * 2 ** 20;
const das = `${process.execPath} ${join(import.meta.dirname, '../dist/das.js')} run --sandbox --node lab`;
/** Each line fails if its output is wrong. */
const jobs = {
  read: `${das} --files in 'cksum < {}' | cmp - <(for file in in/*; do cksum < $file; done)`,
  write: `${das} --output-dir out 'head -c ${options.mib}M /dev/urandom > {}' ::: $(seq ${options.files}) && [ $(cat out/* | wc -c) = ${bytes} ]`,
};

async function measure(laptop, link, line) {
  const [bytesBefore, startedAt] = [link.countBytes(), performance.now()];
  await laptop.shell(line);
  const seconds = (performance.now() - startedAt) / 1_000;
  const limitSeconds = (8 * bytes) / (1e6 * options.megabits);
  return { sentRatio: (link.countBytes() - bytesBefore) / bytes, seconds, timeRatio: seconds / limitSeconds };
}

const figures = {};
await withFolder(async (folder, signal) => {
  // If root starts the cluster, Postgres and the workers run as other users.
  chmodSync(folder, 0o755);
  const [laptop, lab] = ['ada', 'lab'].map((name, core) => createMachine(join(folder, name), core, signal));
  const relayPort = await findFreePort();
  const link = await openSlowLink(relayPort, 30, options.megabits);
  try {
    await laptop.das('up', '--nodes', '1', '--bind', '127.0.0.1', '--relay-port', String(relayPort), '--detach');
    const { url, invitation } = JSON.parse(await laptop.das('node', 'invite', '--json'));
    await lab.das('join', url, invitation, '--name=lab', '--slots=16', `--via=127.0.0.1:${link.port}`, '--detach');
    await laptop.shell(
      `mkdir in; for n in $(seq ${options.files}); do head -c ${options.mib}M /dev/urandom > in/$n; done`,
    );
    for (const [name, line] of Object.entries(jobs)) figures[name] = await measure(laptop, link, line);
  } finally {
    await Promise.allSettled([lab.stop().finally(link.close), laptop.stop()]);
  }
});
console.table(figures);
await writeReport(getResultPath('slow-link.json'), { options, figures });
if (Object.values(figures).some(({ sentRatio }) => sentRatio > 1.2)) process.exitCode = 1;

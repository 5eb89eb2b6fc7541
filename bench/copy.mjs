// Measures jobs on a copy with round trips of 1 and 50 ms: `node bench/copy.mjs [--rounds 2]`. Takes about four minutes, and writes
// bench/results/copy.json. Exit code 1 if a goal is missed. It needs access to /dev/fuse, and scikit-learn for /usr/bin/python3.
import { randomBytes } from 'node:crypto';
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { median, withFolder } from './lib/cluster.mjs';
import { measuredEnv, run } from './lib/processes.mjs';
import { getResultPath, readOptions, writeReport } from './lib/report.mjs';
import { findFreePort, openSlowLink } from './lib/slow-link.mjs';

const { rounds } = readOptions({ rounds: 2 });
const goals = { warmItemRatio: 1.1, secondJobFetchedBytes: 0, shortJobFetchedBytes: 0, firstImportSeconds: 15 };
const program = join(import.meta.dirname, '../dist/das.js');
const inputs = ['0.in', '1.in', '2.in', '3.in', '4.in'];

/** Creates a home with a project. A node with another home finds no proof, so it runs copies. */
function createMachine(home, signal) {
  const cwd = join(home, 'project');
  mkdirSync(cwd, { recursive: true });
  const own = { HOME: home, XDG_STATE_HOME: join(home, '.local/state'), DAS_HOME: join(home, '.local/state/das/home') };
  const env = { ...measuredEnv, ...own, PATH: '/usr/bin:/bin', DAS_SLOTS: '1' };
  return {
    cwd,
    das: (...words) => run([process.execPath, program, ...words], { cwd, env, signal }),
    /** Also works after Ctrl-C. */
    stop: () => run([process.execPath, program, 'down'], { cwd, env, signal: new AbortController().signal }),
  };
}

/** Runs a job. Returns its time, the file content that copies have fetched, and all bytes that the link has carried to the node. */
async function measureJob({ das }, link, words) {
  const [began, before] = [performance.now(), link.readBytes()];
  await das('run', ...words);
  const [seconds, linkBytes] = [Math.round(performance.now() - began) / 1000, link.readBytes() - before];
  const { nodes = [] } = JSON.parse(await das('job', 'last', '--json'));
  return { seconds, linkBytes, fetchedBytes: nodes.reduce((sum, { fetchedBytes = 0 }) => sum + fetchedBytes, 0) };
}

/** Returns the time from the end of one item to the end of the next one (ms). So it includes the return of files, but not the start. */
async function measureWarmItem({ das }, node) {
  const command = 'rm -f {.}.out; cksum {} > {.}.out; sleep 1; date +%s%3N';
  const output = await das(
    'run',
    '--node',
    node,
    '--set',
    'items-per-part=1',
    '--files',
    ...inputs,
    '--command',
    command,
  );
  const ends = output.trim().split('\n').map(Number);
  if (ends.length !== inputs.length) throw new Error(`das run printed:\n${output}`);
  return (Math.max(...ends) - Math.min(...ends)) / (ends.length - 1);
}

/** Measures a node whose cache is empty. */
async function measureNode(submitter, link, node) {
  const short = await measureJob(submitter, link, ['--files', ...inputs, '--command', 'cksum {}']);
  const command = ['--command', '--', 'python3', '-c', 'import sklearn', '{}'];
  const importing = ['--node', node, '--range', '0:1', '--deadline', '3m', ...command];
  const first = await measureJob(submitter, link, importing);
  const second = await measureJob(submitter, link, importing);
  const ratios = [];
  for (let round = 0; round < rounds; round += 1)
    ratios.push((await measureWarmItem(submitter, node)) / (await measureWarmItem(submitter, 'node-1')));
  return {
    warmItemRatio: Number(median(ratios).toFixed(3)),
    firstImportSeconds: first.seconds,
    firstJobFetchedBytes: first.fetchedBytes,
    secondImportSeconds: second.seconds,
    secondJobFetchedBytes: second.fetchedBytes,
    secondJobLinkBytes: second.linkBytes,
    shortJobSeconds: short.seconds,
    shortJobFetchedBytes: short.fetchedBytes,
    shortJobLinkBytes: short.linkBytes,
  };
}

/** Joins a new machine, whose only connection to the cluster is the link, and measures it. */
async function measureLink(submitter, lab, link, node) {
  try {
    const { url, invitation } = JSON.parse(await submitter.das('node', 'invite', '--json'));
    await lab.das('join', url, invitation, '--name', node, '--via', `127.0.0.1:${link.port}`, '--detach');
    return await measureNode(submitter, link, node);
  } finally {
    await lab.stop().finally(link.close);
  }
}

const figures = {};
await withFolder(async (folder, signal) => {
  // If root starts the cluster, Postgres and the workers run as other users.
  chmodSync(folder, 0o755);
  const [submitter, relayPort] = [createMachine(join(folder, 'ada'), signal), await findFreePort()];
  for (const name of inputs) writeFileSync(join(submitter.cwd, name), randomBytes(10_000));
  try {
    await submitter.das('up', '--nodes', '1', '--bind', '127.0.0.1', '--relay-port', String(relayPort), '--detach');
    for (const latencyMs of [1, 50]) {
      const [node, link] = [`lab-${latencyMs}`, await openSlowLink(relayPort, latencyMs)];
      figures[`${latencyMs} ms`] = await measureLink(submitter, createMachine(join(folder, node), signal), link, node);
      console.log(`${latencyMs} ms:`, figures[`${latencyMs} ms`]);
    }
  } finally {
    await submitter.stop();
  }
});

await writeReport(getResultPath('copy.json'), { rounds, goals, figures });
for (const [latency, measured] of Object.entries(figures)) {
  // The first import has a goal only in a local network.
  const names = Object.keys(goals).filter((name) => name !== 'firstImportSeconds' || latency === '1 ms');
  for (const name of names.filter((one) => measured[one] > goals[one])) {
    console.log(`missed with ${latency}: ${name} is ${measured[name]}, and the goal is ${goals[name]}`);
    process.exitCode = 1;
  }
}

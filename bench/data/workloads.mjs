// The workloads of bench/data.mjs. `ours` and `limit` each run once, check their output, and resolve with their wall and CPU time (ms).
// Both receive a trial: its empty folder `cwd`, `signal`, `scale`, and `das`, `env` and `state` of the cluster, if there is one.
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { textCount, writeRandomFiles, writeTexts } from '../lib/inputs.mjs';
import { readCpuMs, run, start } from '../lib/processes.mjs';
import { slots } from './builds.mjs';

/** After a job, a node replaces its workers. This time (ms) lets it finish, so that the CPU time belongs to the right job. */
const settleMs = 200;
const server = join(import.meta.dirname, 'minimal-server.mjs');
const scaled = (count, { scale }) => Math.ceil(count * scale);
const shell = (command) => ['sh', '-c', command];

/** Measures `act`. The CPU time is that of the whole machine. */
async function measure(trial, act) {
  await run(['sync', '--file-system', '.'], trial);
  await sleep(settleMs);
  const [cpuFrom, from] = [readCpuMs(), performance.now()];
  await act();
  const wallMs = performance.now() - from;
  await sleep(settleMs);
  return { wallMs, cpuMs: readCpuMs() - cpuFrom };
}

/** Measures a program that must print `expected`. The times are the means of `repeats` runs. */
async function measureOutput(trial, words, expected, repeats = 1) {
  const { wallMs, cpuMs } = await measure(trial, async () => {
    for (let n = 0; n < repeats; n += 1)
      if ((await run(words, trial)) !== expected) throw new Error(`${words.join(' ')} printed a wrong result`);
  });
  return { wallMs: wallMs / repeats, cpuMs: cpuMs / repeats };
}

/** Measures a program that copies the new folder `in` to the folder `out`. */
export async function measureCopy(trial, { count, bytes }, words) {
  await writeRandomFiles(join(trial.cwd, 'in'), { count: scaled(count, trial), bytes }, trial.signal);
  await mkdir(join(trial.cwd, 'out'));
  const times = await measure(trial, () => run(words, trial));
  await run(shell('diff --recursive --brief in out >&2'), trial);
  return times;
}

/** Measures a job whose command reads a new file of `--include`. */
export async function measureInclude(trial, bytes) {
  await writeRandomFiles(join(trial.cwd, 'in'), { count: 1, bytes: scaled(bytes, trial) }, trial.signal);
  const command = 'cksum in/0.bin';
  const words = [trial.das, 'run', '--command', command, '--include', 'in', '--range', '0:1'];
  return measureOutput(trial, words, await run(shell(command), trial));
}

/** Returns the command with which the cluster copies the folder `in` to `out`. */
export const copyWithDas = ({ das }, ...flags) => [
  das,
  'run',
  '--command',
  'cp {} {/}',
  '--files',
  'in',
  '--output-dir',
  'out',
  ...flags,
];

async function measureMinimalServer(trial, files) {
  await mkdir(join(trial.cwd, 'store'));
  const serving = start([process.execPath, server, 'serve', 'store'], trial);
  try {
    const client = [process.execPath, server, 'copy', await serving.readLine(), 'in', 'out'];
    return await measureCopy(trial, files, client);
  } finally {
    await serving.stop();
  }
}

/** Measures one job of a program in bench/peers, without the start of that program and its check of the results. */
async function measureProgram(trial, program, job) {
  const jobs = JSON.stringify([{ ...job, rounds: 1, pauses: true }]);
  const path = join(import.meta.dirname, '../peers', program);
  const client = start(['/usr/bin/python3', '-B', path, jobs, String(slots), 'batch'], trial);
  const resume = () => (client.child.stdin.write('\n'), client.readLine());
  try {
    await client.readLine();
    const { cpuMs } = await measure(trial, resume);
    const [[wallMs]] = JSON.parse(await resume());
    await client.ended;
    return { wallMs, cpuMs };
  } finally {
    await client.stop();
  }
}

/** Compares a REST client in Python with `multiprocessing.Pool`. */
const compareWithPool = (createJob) => ({
  limitName: '`multiprocessing.Pool`',
  limit: async (trial) => measureProgram(trial, 'pool.py', await createJob(trial)),
  async ours(trial) {
    const env = { ...trial.env, DAS_URL: trial.state.nodes[0].rest, DAS_TOKEN_FILE: trial.state.tokenFile };
    return measureProgram({ ...trial, env }, 'das_items.py', await createJob(trial));
  },
});

async function measureEcho(trial, words) {
  const lines = Array.from({ length: scaled(2_000, trial) }, (_, n) => `${n}\n`).join('');
  await writeFile(join(trial.cwd, 'items.txt'), lines);
  return measureOutput(trial, words, lines);
}

const compareEcho = (...flags) => ({
  limitName: `\`xargs -P${slots} echo\``,
  // The processes of xargs print in any order.
  limit: (trial) => measureEcho(trial, shell(`xargs -P${slots} -n1 echo < items.txt | sort -n`)),
  ours: (trial) => measureEcho(trial, [trial.das, 'run', '--command', 'echo {}', '--input', 'items.txt', ...flags]),
});

const small = { count: 5_000, bytes: 10_000 };
const large = { count: 100, bytes: 5_000_000 };
const compareWithServer = (...flags) => ({
  limitName: 'minimal server',
  limit: (trial) => measureMinimalServer(trial, large),
  ours: (trial) => measureCopy(trial, large, copyWithDas(trial, ...flags)),
});

const copyWithXargs = (files) => ({
  limitName: `\`xargs -P${slots} cp\``,
  limit: (trial) => measureCopy(trial, files, shell(`ls in | xargs -P${slots} -I{} cp in/{} out/{}`)),
});
const runInPlace = ({ das }, command, ...flags) => [das, 'run', '--no-sandbox', '--command', command, ...flags];
const copyInPlace = (files) => ({
  ...copyWithXargs(files),
  ours: (trial) => measureCopy(trial, files, runInPlace(trial, 'cp {} out/{/}', '--files', 'in')),
});

/**
 * The titles name the jobs in place. All others are sandbox jobs.
 * `goal`: the highest acceptable ratio of the wall times.
 * @type {{ id: string, title: string, goal: number, limitName: string, limit: Function, ours: Function, isJoined?: boolean }[]}
 */
export const workloads = [
  {
    id: 'A',
    title: '5,000 files of 10 kB, `cp`, in and out',
    goal: 1.5,
    ...copyWithXargs(small),
    ours: (trial) => measureCopy(trial, small, copyWithDas(trial)),
  },
  { id: 'B', title: '100 files of 5 MB, the same command', goal: 1.3, ...compareWithServer() },
  { id: 'B-joined', title: 'B on a joined node', goal: 1.75, isJoined: true, ...compareWithServer('--node', 'joined') },
  {
    id: 'C',
    title: 'word count of 2,785 files',
    goal: 1.1,
    ...compareWithPool(async (trial) => {
      const texts = join(trial.cwd, 'texts');
      await writeTexts(texts, scaled(textCount, trial));
      return { texts };
    }),
  },
  {
    id: 'D',
    title: '100,000 empty items by REST',
    goal: 3.3,
    ...compareWithPool((trial) => ({ ms: 0, items: scaled(100_000, trial) })),
  },
  {
    id: 'E',
    title: '50,000 items of 0.1 ms by REST',
    goal: 1 / 0.93,
    ...compareWithPool((trial) => ({ ms: 0.1, items: scaled(50_000, trial) })),
  },
  {
    id: 'F',
    title: '`das run` with five items',
    goal: 5,
    limitName: '`node -e 0`',
    limit: (trial) => measureOutput(trial, ['node', '-e', '0'], '', scaled(10, trial)),
    async ours(trial) {
      await writeFile(join(trial.cwd, 'square.py'), 'def map(n):\n    return n * n\n');
      const words = [trial.das, 'run', 'square.py', '--range', '0:5'];
      return measureOutput(trial, words, '0\n1\n4\n9\n16\n', scaled(10, trial));
    },
  },
  { id: 'G', title: '`echo {}`, 2,000 items', goal: 1.06, ...compareEcho() },
  { id: 'G-cpu-time', title: 'G with `--limit cpu-time`', goal: 1.06, ...compareEcho('--limit', 'cpu-time=1m') },
  { id: 'H', title: '5,000 files of 10 kB, `cp`, in place', goal: 1.3, ...copyInPlace(small) },
  { id: 'I', title: '100 files of 5 MB, `cp`, in place', goal: 1.2, ...copyInPlace(large) },
  {
    id: 'J',
    title: '`echo {}`, one item, in place',
    goal: 1,
    limitName: 'GNU parallel',
    limit: (trial) => measureOutput(trial, ['parallel', 'echo', '{}', ':::', '0'], '0\n', scaled(20, trial)),
    ours: (trial) => measureOutput(trial, runInPlace(trial, 'echo {}', '--range', '0:1'), '0\n', scaled(20, trial)),
  },
];

/** Calls `use` with a trial in a new folder, and removes the folder afterwards. */
export async function withTrial(place, settings, use) {
  const cwd = join(place.cwd, 'trial');
  await mkdir(cwd);
  try {
    return await use({ ...settings, cwd, signal: place.signal });
  } finally {
    await rm(cwd, { recursive: true, force: true });
  }
}

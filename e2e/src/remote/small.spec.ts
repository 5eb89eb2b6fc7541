// @tier release
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { needs } from '@das/testing/run';
import { atMost, exactly, expectCounts } from '../counts/gate.js';
import { until } from '../support/harness.js';
import { findProcesses } from '../support/processes.js';
import { compareWithShell } from '../workspace/differential.js';
import { smallTasks } from '../workspace/tasks/small.js';
import { ReturningJob } from './returning-job.js';
import { RemoteSite } from './site.js';
import { onlyRemote } from './places.js';

needs('locales');

const site = new RemoteSite();

/** A stream breaks after a pause of this length (ns), and the new one repeats the open requests. */
const stallNs = 4e9;

/** Runs a line, and returns whether the machine has stalled meanwhile. */
async function runAndDetectStall(line: string): Promise<boolean> {
  const delays = monitorEventLoopDelay();
  delays.enable();
  await site.run(line).finally(() => delays.disable());
  return delays.max > stallNs;
}

it('the second machine has neither the account, the files nor the programs of the submitter', async () => {
  const found = `ls -d /home/ada ${site.home} /usr/lib/locale/*; sort --version; tar --version`;
  const { stdout } = await site.lab.shell(`id -u; test -w /dev/fuse && echo fuse; ${found}`);
  expect(await site.run('id -u')).toBe('65534');
  expect(stdout).toBe('1\nfuse\n');
});

it('a first and a second job on a remote node cost the recorded requests and bytes', async () => {
  const parts = 10;
  // A slow part renews its guesses, and questions that arise together share a request. The first part can be a speculative attempt.
  const timed = new Set(['request stat', 'request read', 'request recover', 'HTTP request']);
  await site.run(`mkdir -p ~/counts/out; cd ~/counts; for i in $(seq ${parts}); do seq 1000 > $i.txt; done`);
  for (const scenario of ['a first remote job', 'a second remote job']) {
    const probe = 'NODE_OPTIONS="--require $CLONE/e2e/src/counts/stream-probe.cjs" COUNTS_FILE=~/counts.json';
    const hasStalled = await runAndDetectStall(
      `cd ~/counts; rm -f out/*; ${probe} das run --node lab-2 --set items-per-part=1 'tac {} > out/{}' ::: *.txt`,
    );
    // The counts would measure the stall.
    if (hasStalled) continue;
    const { work, software } = JSON.parse(await site.run('cat ~/counts.json')) as Record<'work' | 'software', object>;
    const toCounts = (counts: object, convert: typeof exactly) =>
      Object.fromEntries(
        Object.entries(counts).map(([name, value]) => [name, (timed.has(name) ? atMost : convert)(value as number)]),
      );
    // In the first job, a part can begin before its predecessor has shown which paths it uses.
    const ofWork = scenario.includes('first') ? atMost : exactly;
    expectCounts(`${scenario}, in ${parts} parts`, {
      ...toCounts({ ...Object.fromEntries([...timed].map((name) => [name, 0])), ...work }, ofWork),
      ...toCounts(software, atMost),
    });
  }
});

it('an item runs again if another writer changes its file, although no node is local', async () => {
  const pause = `600.${process.pid}`;
  const command = `grep -q mine log || sleep ${pause}; echo {} >> log`;
  const ended = site.terminal.shell(`mkdir ~/both; cd ~/both; touch log; das run --node lab-2 '${command}' ::: item`);
  const sleeper = await until('the item has read the file', async () => findProcesses('cmdline', `\0${pause}\0`)[0]);
  appendFileSync(join(site.home, 'both/log'), 'mine\n');
  process.kill(sleeper);
  expect(await ended).toMatchObject({ code: 0, stderr: expect.stringMatching(/warning: .* writes log.*can be wrong/) });
  expect(await site.run('cat ~/both/log')).toBe('mine\nitem');
});

describe('a job that runs remotely equals the shell', () =>
  compareWithShell(() => site.terminal, smallTasks, onlyRemote(site)));

it.each([
  ['the file service', 'during the replay'],
  ['the node', 'before the commit'],
] as const)('each change of a file appears once if %s is killed %s', (victim, step) =>
  new ReturningJob(site).survive(victim, step),
);

it.each([
  [
    'node-1',
    'job.mjs',
    'rate.mjs',
    'export default 19',
    "import rate from './rate.mjs'; export const map = () => rate",
  ],
  ['lab-2', 'job.py', 'rate.py', 'RATE = 19', 'import rate\ndef map(item): return rate.RATE'],
])('%s starts no worker for %s with a module that is newer than the job', async (node, script, module, rate, text) => {
  const { stdout } = await site.terminal.shell(`exec 2>&1; cd "$(mktemp -d ~/rebuild-XXXX)"
    echo '${rate}' >${module}; echo "${text}" >${script}
    das node drain ${node}; das run --detach --node ${node} ${script} ::: 1
    sed -i s/19/7/ ${module}; das node resume ${node}; das results last; das retry last`);
  expect(stdout).toMatch(new RegExp(`${module} has changed since this job[^]*\\b7\\b`));
});

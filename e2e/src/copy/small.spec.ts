// @tier ci
import { needs } from '@das/testing/run';
import { atMost, exactly, expectCounts } from '../counts/gate.js';
import { compareWithShell } from '../workspace/differential.js';
import { smallTasks } from '../workspace/tasks/small.js';
import { listSoftwareProcesses } from './link.js';
import { CopySite } from './site.js';
import { onCopy } from './places.js';

needs('locales');

const site = new CopySite();

it('the second machine has neither the account, the files nor the programs of the submitter', async () => {
  const found = `ls -d /home/ada ${site.home} /usr/lib/locale/*; sort --version; tar --version`;
  const { stdout } = await site.lab.shell(`id -u; test -w /dev/fuse && echo fuse; ${found}`);
  expect([await site.run('id -u'), stdout]).toEqual(['65534', '1\nfuse\n']);
});

it('a first and a second job on a copy cost the recorded requests and bytes', async () => {
  const parts = 10;
  // A slow part renews its guesses, and questions that arise together share a request.
  const timed = new Set(['request stat', 'request read']);
  await site.run(`mkdir -p ~/counts/out; cd ~/counts; for i in $(seq ${parts}); do seq 1000 > $i.txt; done`);
  for (const scenario of ['a first job on a copy', 'a second job on a copy']) {
    const probe = 'NODE_OPTIONS="--require $CLONE/e2e/src/counts/stream-probe.cjs" COUNTS_FILE=~/counts.json';
    await site.run(
      `cd ~/counts; rm -f out/*; ${probe} das run --node lab-2 --set items-per-part=1 'tac {} > out/{}' ::: *.txt`,
    );
    const { work, software } = JSON.parse(await site.run('cat ~/counts.json')) as Record<'work' | 'software', object>;
    const toCounts = (counts: object, convert: typeof exactly) =>
      Object.fromEntries(
        Object.entries(counts).map(([name, value]) => [name, (timed.has(name) ? atMost : convert)(value as number)]),
      );
    // In the first job, a part can begin before its predecessor has shown the habits.
    const ofWork = scenario.includes('first') ? atMost : exactly;
    expectCounts(`${scenario}, in ${parts} parts`, { ...toCounts(work, ofWork), ...toCounts(software, atMost) });
  }
});

it.each(['node-1', 'lab-2'])('--timeout applies to each item on %s', async (node) => {
  const options = `--node ${node} --range 0:16 --set items-per-part=99 --timeout 2s --retries 1 --tolerate 16`;
  const command = 'if [ {} = 15 ]; then sleep 600; else sleep 0.15; fi';
  await site.run(`mkdir -p ~/limits; cd ~/limits; das run ${options} --command '${command}'`);
  expect(await site.run('das failures last')).toMatch(/^1 item: .*ran for more than 2 s.*\n {2}at: item 16 /);
});

it('a node keeps its view of the software for the next job, until the software changes', async () => {
  const runJob = async () => {
    const before = listSoftwareProcesses(site.machines);
    const output = await site.run('cd ~/kept; PATH=~/bin:$PATH das run --node lab-2 greet ::: a');
    await site.waitUntilUnmounted();
    return [output.trim(), listSoftwareProcesses(site.machines).some((pid) => !before.includes(pid))];
  };
  await site.run('mkdir -p ~/bin ~/kept; echo echo old > ~/bin/greet; chmod +x ~/bin/greet');
  expect([await runJob(), await runJob()]).toEqual([
    ['old', true],
    ['old', false],
  ]);
  await site.run('echo echo new > ~/bin/greet');
  expect(await runJob()).toEqual(['new', true]);
});

it('a copy waits for the processes that an item leaves running', async () => {
  const command = '(sleep 1; seq 3 > {}.txt) > /dev/null 2>&1 &';
  expect(await site.run(`mkdir ~/late; cd ~/late; das run --node lab-2 '${command}' ::: a >&2; cat a.txt`)).toMatch(
    /^1\n2\n3/,
  );
});

it('a copy that is stopped within an item discards its part', async () => {
  const command = 'echo x > {}.txt; if [ {} = 2 ]; then sleep 600; fi';
  const flags = '--detach --node lab-2 --range 0:4 --set items-per-part=4';
  await site.run(`mkdir ~/stop; cd ~/stop; das run ${flags} --command '${command}'
until das job last | grep -Eq '^[23] +2 +lab-2'; do sleep 0.2; done; das cancel last`);
  expect(await site.run('ls ~/stop; das job last | grep ^items')).toMatch(/^items +0 done/);
});

describe('a job on a copy equals the shell', () => compareWithShell(() => site.terminal, smallTasks, onCopy(site)));

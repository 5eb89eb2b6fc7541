// @tier release
import { spareReasons } from '@das/contracts';
import { needs } from '@das/testing/run';
import { until } from '../support/harness.js';
import { compareWithShell, saveHome } from '../workspace/differential.js';
import { smallTasks } from '../workspace/tasks/small.js';
import { readTraffic, throttle } from './link.js';
import { CopySite } from './site.js';
import { compareOnCopies, holdInPlace, onBoth } from './places.js';
import { writeTasks } from './tasks/writes.js';

needs('locales');

const site = new CopySite();
const { run } = site;
const megabyte = 1_000_000;
const runOnLab = 'cd ~/project; das run --node lab-2';

/** Runs a line, and counts the bytes that the second machine receives until its end. */
async function countBytes(line: string): Promise<{ stdout: string; bytes: number }> {
  const before = readTraffic(site.machines).received;
  const stdout = await run(line);
  return { stdout, bytes: readTraffic(site.machines).received - before };
}

describe('a job on both machines equals the shell', () =>
  compareWithShell(() => site.terminal, smallTasks, onBoth(site)));

describe('a job that writes equals the shell', () => compareOnCopies(site, writeTasks));

describe('a copy', () => {
  beforeEach(() => saveHome(site.terminal, {}));

  it('fetches software only for the first job', async () => {
    await run(`mkdir ~/.local/bin; head -c ${8 * megabyte} /dev/urandom > ~/.local/bin/model`);
    const line = `PATH=~/.local/bin:$PATH; ${runOnLab} --range 0:1 --command 'cksum < ~/.local/bin/model; : {}'`;
    const [first, second] = [await countBytes(line), await countBytes(line)];
    expect([first.stdout, second.stdout]).toEqual(Array(2).fill(await run('cksum < ~/.local/bin/model')));
    expect(first.bytes).toBeGreaterThan(8 * megabyte);
    expect(second.bytes).toBeLessThan(megabyte);
  });

  it('does not fetch a file of 100 GB next to its input', async () => {
    await run('cd ~/project; echo small > a.txt; truncate -s 100G a.img');
    const { stdout, bytes } = await countBytes(`${runOnLab} --files a.txt --command 'cat {}; stat -c %s a.img'`);
    expect(stdout).toBe(`small\n${100 * 2 ** 30}`);
    expect(bytes).toBeLessThan(50 * megabyte);
  });

  it('gets nothing of a job whose items do not wait', async () => {
    await run(`head -c ${8 * megabyte} /dev/urandom > ~/project/input`);
    const { stdout, bytes } = await countBytes(
      `cd ~/project; das run --files input --command 'cksum {} > /dev/null; echo $DAS_NODE'`,
    );
    expect([stdout, await site.hasCommitted()]).toEqual(['node-1', false]);
    expect(bytes).toBeLessThan(megabyte / 2);
  });

  it('on a slow link says that it fetches, and loses its part to an idle slot in place', async () => {
    await run(`cd ~/project; head -c ${200 * megabyte} /dev/urandom > input`);
    const { prelude, release } = holdInPlace(site);
    using _ = throttle(site.machines);
    const command = `--command 'echo $DAS_NODE >> {}.log; eval "$HOLD"; cksum < input'`;
    const job = await run(`(cd ~/project; ${prelude}; das run --detach --range 0:4 ${command})`);
    const isFetching = async () => /lab-2 is fetching your files \(.* so far\)/.test(await run(`das job ${job}`));
    await until('das job names the node that fetches', isFetching).finally(release);
    expect(await run(`das results ${job}`)).toBe(await run('for i in 0 1 2 3; do cksum < ~/project/input; done'));
    expect(await run('cd ~/project; ls -A; cat ?.log')).toBe(
      `0.log\n1.log\n2.log\n3.log\ninput${'\nnode-1'.repeat(4)}`,
    );
    expect((await site.listAttempts()).at(-1)).toMatchObject({ state: 'ended', reason: spareReasons.takenBack });
  });

  it('is served in the background after --detach', async () => {
    const job = await run(`echo in > ~/project/a; ${runOnLab} --detach --range 0:2 --command 'cp a {}.out'`);
    // `das results` would start the file service by itself.
    await until('the job succeeds', async () => (await site.rest.view(job)).state === 'succeeded');
    expect(await run('cat ~/project/*.out')).toBe('in\nin');
  });

  it('takes part in a job that began before its node joined, and das job shows it', async () => {
    await site.lab.shell('das down');
    const { prelude, release } = holdInPlace(site);
    // The node has the programs from earlier tests, so it fetches only this file.
    await run(`head -c ${megabyte} /dev/urandom > ~/project/input`);
    const command = `--command 'eval "$HOLD"; cksum input > /dev/null; echo $DAS_NODE | tee {}.txt'`;
    const job = await run(`(cd ~/project; ${prelude}; das run --detach --range 0:8 --set items-per-part=1 ${command})`);
    expect(await site.lab.shell('das join --detach')).toMatchObject({ code: 0 });
    await until('lab-2 has committed a part', site.hasCommitted).finally(release);
    const results = await run(`das results ${job}`);
    expect(new Set(results.match(/[\w-]+/g))).toEqual(new Set(['node-1', 'lab-2']));
    expect(results.match(/[\w-]+/g)).toEqual((await run('cat ~/project/?.txt')).split('\n'));
    expect(await run(`das job ${job}`)).toMatch(/lab-2.*copy[^]*\d [KM]iB fetched/);
  });
});

describe('a further node', () => {
  beforeEach(() => saveHome(site.terminal, {}));

  it('without /dev/fuse reports this when it joins, and still runs sandbox jobs', async () => {
    const { lab, joined } = await site.addLab('lab-3', { hasFuse: false });
    expect(joined.stdout + joined.stderr).toContain('/dev/fuse');
    const line = `cd ~/project; das run --node lab-3 --range 0:1 --command 'echo {} $DAS_NODE'`;
    expect(await run(`${line} --sandbox`)).toBe('0 lab-3');
    expect(await site.terminal.shell(line)).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/lab-3.*\/dev\/fuse[^]*--sandbox/),
    });
    await lab.shell('das down');
  });

  it('that runs as root gives a copy the IDs of the submitter', async () => {
    const { lab } = await site.addLab('mighty', { uid: 0 });
    const line = `cd ~/project; das run --node mighty --range 0:1 --command 'id -u > {}.txt'`;
    expect(await run(`${line} && cat 0.txt && stat -c %u 0.txt`)).toBe('65534\n65534');
    await lab.shell('das down');
  });
});

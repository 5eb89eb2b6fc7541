// @tier release
import { benignEndReasons } from '@das/contracts';
import { until } from '../support/harness.js';
import { saveHome } from '../workspace/differential.js';
import { listSoftwareProcesses, throttle } from './link.js';
import { RemoteSite } from './site.js';
import { holdLocally } from './places.js';

const site = new RemoteSite();
const { run } = site;
const megabyte = 1_000_000;
const runOnLab = 'cd ~/project; das run --node lab-2';

it('--timeout applies to each remote item', async () => {
  const options = '--node lab-2 --range 0:16 --set items-per-part=99 --timeout 2s --retries 1 --tolerate 16';
  const command = 'if [ {} = 15 ]; then sleep 600; else sleep 0.15; fi';
  await site.run(`mkdir -p ~/limits; cd ~/limits; das run ${options} --command '${command}'`);
  expect(await site.run('das failures last')).toMatch(/^1 item: .*ran for more than 2 s.*\n {2}at: item 16 /);
});

it('a remote worker waits for the processes that an item leaves running', async () => {
  const command = '(sleep 1; seq 3 > {}.txt) > /dev/null 2>&1 &';
  expect(await site.run(`mkdir ~/late; cd ~/late; das run --node lab-2 '${command}' ::: a >&2; cat a.txt`)).toMatch(
    /^1\n2\n3/,
  );
});

it('a remote node that is stopped within an item discards its part', async () => {
  const command = 'echo x > {}.txt; if [ {} = 2 ]; then sleep 600; fi';
  const flags = '--detach --node lab-2 --range 0:4 --set items-per-part=4';
  await site.run(`mkdir ~/stop; cd ~/stop; das run ${flags} --command '${command}'
until das job last | grep -Eq '^[23] +2 +lab-2'; do sleep 0.2; done; das cancel last`);
  expect(await site.run('ls ~/stop; das job last | grep ^items')).toMatch(/^items +0 done/);
});

it('a node keeps its software mount for the next job, until the software changes', async () => {
  const runJob = async () => {
    const before = listSoftwareProcesses(site.machines);
    const output = await site.run('cd ~/kept; PATH=~/.local/bin:$PATH das run --node lab-2 greet ::: a');
    await site.waitUntilUnmounted();
    return [output.trim(), listSoftwareProcesses(site.machines).some((pid) => !before.includes(pid))];
  };
  await site.run('mkdir -p ~/.local/bin ~/kept; echo echo old > ~/.local/bin/greet; chmod +x ~/.local/bin/greet');
  expect(await runJob()).toEqual(['old', true]);
  expect(await runJob()).toEqual(['old', false]);
  await site.run('echo echo new > ~/.local/bin/greet');
  expect(await runJob()).toEqual(['new', true]);
});

describe('a remote node', () => {
  beforeEach(() => saveHome(site.terminal, {}));

  it('on a slow link says that it fetches, and loses its part to an idle local slot', async () => {
    await run(`cd ~/project; head -c ${200 * megabyte} /dev/urandom > input`);
    const { prelude, release } = holdLocally(site);
    using _ = throttle(site.machines);
    const command = `--command 'echo $DAS_NODE >> {}.log; eval "$HOLD"; cksum < input'`;
    const job = await run(`(cd ~/project; ${prelude}; das run --detach --range 0:4 ${command})`);
    const isFetching = async () => /lab-2 is fetching your files \(.*B\)/.test(await run(`das job ${job}`));
    await until('das job names the node that fetches', isFetching).finally(release);
    expect(await run(`das results ${job}`)).toBe(await run('for i in 0 1 2 3; do cksum < ~/project/input; done'));
    expect(await run('cd ~/project; ls -A; cat ?.log')).toBe(
      `0.log\n1.log\n2.log\n3.log\ninput${'\nnode-1'.repeat(4)}`,
    );
    expect((await site.listAttempts()).at(-1)).toMatchObject({ state: 'ended', reason: benignEndReasons.takenBack });
  });

  it('is served in the background after --detach', async () => {
    const job = await run(`echo in > ~/project/a; ${runOnLab} --detach --range 0:2 --command 'cp a {}.out'`);
    await until('the job succeeds', async () => (await site.rest.view(job)).state === 'succeeded');
    expect(await run('cat ~/project/*.out')).toBe('in\nin');
  });

  it('takes part in a job that began before its node joined, and das job shows it', async () => {
    await site.lab.shell('das down');
    const { prelude, release } = holdLocally(site);
    // The node has the programs from earlier tests, so it fetches only this file.
    await run(`head -c ${megabyte} /dev/urandom > ~/project/input`);
    const command = `--command 'eval "$HOLD"; cksum input > /dev/null; echo $DAS_NODE | tee {}.txt'`;
    const job = await run(`(cd ~/project; ${prelude}; das run --detach --range 0:8 --set items-per-part=1 ${command})`);
    expect(await site.lab.shell('das join --detach')).toMatchObject({ code: 0 });
    await until('lab-2 has committed a part', site.hasCommitted).finally(release);
    const results = await run(`das results ${job}`);
    expect(new Set(results.match(/[\w-]+/g))).toEqual(new Set(['node-1', 'lab-2']));
    expect(results.match(/[\w-]+/g)).toEqual((await run('cat ~/project/?.txt')).split('\n'));
    expect(await run(`das job ${job}`)).toMatch(/lab-2: .*\d [KM]iB fetched/);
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
});

// @tier release
// Kills in the middle of a transfer, and at the later steps of a return. small.spec.ts has the two main cases.
import { api } from '@das/contracts';
import { findSupervisor } from '@das/cluster-home';
import { until } from '../support/harness.js';
import { listDescendants, readLines, signalAll, suspend } from '../support/processes.js';
import { saveHome } from '../workspace/differential.js';
import { type Traffic, listProcesses, readTraffic, throttle } from './link.js';
import { ReturningJob, toLine } from './returning-job.js';
import { RemoteSite } from './site.js';

const site = new RemoteSite();
const { run, machines } = site;
const job = new ReturningJob(site);

/** The throttled link needs 16 s for the large file. */
const fileBytes = 16_000_000;
/** The fault happens after an eighth of the file. */
const faultBytes = 2_000_000;

/** In both commands, only item 1 has the large file. `<item>.in` are the inputs, and `large` is what `1.out` must be. */
const transfers: Record<string, { direction: keyof Traffic; setup: string; command: string }> = {
  'a fetch': {
    direction: 'received',
    setup: `head -c ${fileBytes} /dev/urandom > 1.in; cksum < 1.in > ~/large`,
    command: 'cksum < {}.in > {}.out; echo {}',
  },
  'a return': {
    direction: 'sent',
    setup: `echo ${fileBytes} > 1.in; yes | head -c ${fileBytes} > ~/large`,
    command: 'yes | head -c $(< {}.in) > {}.out; echo {}',
  },
};

/** Returns the command lines of the submitter's `das`, without the cluster itself. */
const listClients = (cluster: readonly number[]): string[] =>
  listProcesses(machines.first)
    .filter((pid) => !cluster.includes(pid))
    .map((pid) => readLines(`/proc/${pid}/cmdline`).join(' '))
    .filter((line) => /\/das\.[cm]?js\0|\/cli\//.test(line));

describe.each([
  ['a fetch', 'the file service'],
  ['a return', 'the node'],
] as const)('during %s', (transfer, name) => {
  const { direction, setup, command } = transfers[transfer]!;
  const submit = (range: string) =>
    `das run --node lab-2 --range ${range} --set items-per-part=1 --command '${command}'`;

  it(`${name} is killed, and each result and file arrives once`, async () => {
    await saveHome(site.terminal, { setup: `echo 5 | tee 0.in > 2.in; ${setup}` });
    const cluster = listProcesses(machines.first);
    // The programs are in the cache afterwards, so the large file causes the traffic.
    await run(`(cd ~/project; ${submit('0:1')}; rm 0.out)`);
    await site.waitUntilUnmounted();

    const before = readTraffic(machines)[direction];
    let ended;
    {
      using _slow = throttle(machines);
      ended = site.terminal.shell(`echo $$ > pid; cd ~/project; exec ${submit('0:3')}`);
      await until('the transfer runs', async () => readTraffic(machines)[direction] > before + faultBytes);
      const pids = await job.find(name);
      expect(pids).not.toEqual([]);
      for (const pid of pids) process.kill(pid, 'SIGKILL');
      expect(job.listProject()).not.toContain('1.out');
    }
    const first = await ended;
    const { code, stdout } = name === 'the file service' ? await job.retry() : first;

    expect(code).toBe(0);
    expect(stdout.match(/\d+/g)).toEqual(['0', '1', '2']);
    expect(job.listProject()).toEqual(['0.in', '0.out', '1.in', '1.out', '2.in', '2.out']);
    await run('cmp ~/large ~/project/1.out');
    await site.waitUntilUnmounted();
    await until('no file service is left', async () => listClients(cluster).length === 0);
  });
});

describe('a part whose changes have begun to arrive', () => {
  it.each([
    ['the FUSE server', 'during the replay'],
    ['the leader', 'before the commit'],
  ] as const)('has each change once if %s is killed %s', (victim, step) => job.survive(victim, step));

  it('is completed by a local node, if its file service and its remote node are killed', async () => {
    await site.rest.call(api.drainNode, { node: 'node-1' });
    const { ended } = await job.submit('');
    signalAll(listDescendants(...(await job.find('the file service'))), 'SIGKILL');
    await site.rest.call(api.resumeNode, { node: 'node-1' });
    await site.rest.call(api.drainNode, { node: 'lab-2' });
    signalAll(await job.find('the node'), 'SIGKILL');
    await ended;
    await job.expectOnce(await job.retry().finally(() => site.rest.call(api.resumeNode, { node: 'lab-2' })));
  });

  it('refuses another command whose pattern is older than these changes, but only once', async () => {
    const pack = () => site.terminal.shell("cd ~/project; das run 'gzip -9 -c {} > {.}.out && rm {}' ::: *.in");
    const supervisor = await findSupervisor(site.clusterHome);
    const { ended } = await job.submit('--node lab-2 -j 1', 8_000);
    {
      // The supervisor must not complete the changes before the shell has expanded the pattern.
      using _held = suspend([supervisor!.pid]);
      signalAll(listDescendants(...(await job.find('the file service'))), 'SIGKILL');
      await ended;
      expect(job.listProject()).toContain('1.in');
      expect((await pack()).stderr).toContain('run the same command again');
    }
    expect(await pack()).toMatchObject({ code: 0 });
    await run('gzip -t ~/project/{0..2}.out');
    await site.waitUntilUnmounted();
  });

  it('is taken over by --resume, if its job is cancelled before the commit', async () => {
    await site.rest.call(api.drainNode, { node: 'node-1' });
    const { ended } = await job.submit('');
    {
      using _held = await job.hold('before the commit');
      await run('das cancel last');
      await ended.finally(() => site.rest.call(api.resumeNode, { node: 'node-1' }));
      signalAll(await job.find('the node'), 'SIGKILL');
    }
    await job.expectOnce(await site.terminal.shell(`cd ~/project; ${toLine('--resume')}`));
  });
});

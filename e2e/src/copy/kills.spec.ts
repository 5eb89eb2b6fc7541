// @tier release
// Each process that carries the files of a copy is killed in the middle of a transfer, and at each later step of a return.
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { api } from '@das/contracts';
import { getJoinHome, readState } from '@das/supervisor';
import type { Ended } from '../support/command-line.js';
import { until, waitForEnd } from '../support/harness.js';
import { listDescendants, readLines, signalAll, suspend } from '../support/processes.js';
import { saveHome } from '../workspace/differential.js';
import { type Traffic, listProcesses, listViewProcesses, readTraffic, servesView, throttle } from './link.js';
import { CopySite } from './site.js';

const site = new CopySite();
const { run, machines } = site;

/** The throttled link needs 16 s for the large file. The fault happens after an eighth of it. */
const [fileBytes, faultBytes] = [16_000_000, 2_000_000];

/** The supervisor starts a killed node again. */
const findNode = async (home: string): Promise<number[]> => [(await readState(home))!.nodes[0]!.process!.pid];

const victims: Record<string, () => Promise<number[]>> = {
  'the node': () => findNode(getJoinHome(join(site.lab.home, 'das'))),
  'the view': async () => listViewProcesses(machines).filter(servesView),
  'the file service': async () => readLines(join(site.terminal.folder, 'pid')).map(Number),
  'the leader': () => findNode(site.clusterHome),
};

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

const listProject = (): string[] => readdirSync(join(site.home, 'project')).sort();

/** Returns the command lines of the submitter's `das`, without the cluster itself. */
const listClients = (cluster: readonly number[]): string[] =>
  listProcesses(machines.first)
    .filter((pid) => !cluster.includes(pid))
    .map((pid) => readLines(`/proc/${pid}/cmdline`).join(' '))
    .filter((line) => /\/das\.[cm]?js\0|\/cli\//.test(line));

describe.each(Object.entries(transfers))('during %s', (_, { direction, setup, command }) => {
  const submit = (range: string) =>
    `das run --node lab-2 --range ${range} --set items-per-part=1 --command '${command}'`;

  it.each(Object.entries(victims))('%s is killed, and each result and file arrives once', async (name, findVictims) => {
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
      const pids = await findVictims();
      expect(pids).not.toEqual([]);
      for (const pid of pids) process.kill(pid, 'SIGKILL');
      expect(listProject()).not.toContain('1.out');
    }
    const first = await ended;
    const { code, stdout } = name === 'the file service' ? await site.terminal.shell('das results last') : first;

    expect([code, stdout.match(/\d+/g)]).toEqual([0, ['0', '1', '2']]);
    expect(listProject()).toEqual(['0.in', '0.out', '1.in', '1.out', '2.in', '2.out']);
    await run('cmp ~/large ~/project/1.out');
    expect((await site.listAttempts()).filter(({ state }) => state === 'committed')).toHaveLength(3);
    await site.waitUntilUnmounted();
    await until('no file service is left', async () => listClients(cluster).length === 0);
  });
});

describe('a part whose changes have begun to arrive', () => {
  /** The replay of this many files lasts long enough to be interrupted. A second run of an item would fail, and add a line. */
  const files = 400;
  const command = `[ {} != 1 ] || { mkdir many; seq ${files} | (cd many; xargs touch); }; echo {} >> log; gzip -c {}.in > {}.out && rm {}.in && echo {}`;
  const inProject = (name: string): string => join(site.home, 'project', name);
  const toLine = (flags: string) => `das run ${flags} --range 0:3 --set items-per-part=1 --command '${command}'`;

  async function submit(flags: string): Promise<{ readonly ended: Promise<Ended> }> {
    await saveHome(site.terminal, { setup: 'touch {0..2}.in' });
    const ended = site.terminal.shell(`echo $$ > pid; cd ~/project; exec ${toLine(flags)}`);
    // The usual pause between two checks would let the replay end.
    let early: Ended | undefined;
    void ended.then((outcome) => (early = outcome));
    while (!existsSync(inProject('many/1')))
      await (early === undefined ? pause(3) : Promise.reject(new Error(early.stderr)));
    return { ended };
  }

  /** Each step holds the process that would continue the return. */
  const steps: Record<string, () => Promise<Disposable>> = {
    'during the replay': async () => suspend(listDescendants(...(await victims['the file service']!()))),
    'before the commit': async () => {
      const held = suspend(await victims['the node']!());
      await until('the replay has ended', async () => existsSync(inProject('1.out')));
      return held;
    },
  };

  async function expectOnce({ code, stdout, stderr }: Ended): Promise<void> {
    expect([code, stdout.match(/\d+/g), code === 0 || stderr]).toEqual([0, ['0', '1', '2'], true]);
    expect(listProject()).toEqual(['0.out', '1.out', '2.out', 'log', 'many']);
    expect([readdirSync(inProject('many')).length, await run('sort ~/project/log')]).toEqual([files, '0\n1\n2']);
    await site.waitUntilUnmounted();
  }

  describe.each(Object.entries(steps))('%s', (_, hold) => {
    it.each(Object.entries(victims))('%s is killed, and each change appears once', async (name, findVictims) => {
      const { ended } = await submit('--node lab-2');
      {
        using _held = await hold();
        signalAll(await findVictims(), 'SIGKILL');
      }
      const first = await ended;
      await expectOnce(name === 'the file service' ? await site.terminal.shell('das results last') : first);
    });
  });

  it('is completed by a node in place, if its file service and its copy are killed', async () => {
    await site.rest.call(api.drainNode, { node: 'node-1' });
    const { ended } = await submit('');
    signalAll(listDescendants(...(await victims['the file service']!())), 'SIGKILL');
    await site.rest.call(api.resumeNode, { node: 'node-1' });
    await site.rest.call(api.drainNode, { node: 'lab-2' });
    signalAll(await victims['the node']!(), 'SIGKILL');
    await ended;
    await waitForEnd(site.rest, 'last').finally(() => site.rest.call(api.resumeNode, { node: 'lab-2' }));
    await expectOnce(await site.terminal.shell('das results last'));
  });

  it('is refused by --resume and taken over by a retry, if its job is cancelled before the commit', async () => {
    await site.rest.call(api.drainNode, { node: 'node-1' });
    const { ended } = await submit('');
    {
      using _held = await steps['before the commit']!();
      await run('das cancel last');
      await ended.finally(() => site.rest.call(api.resumeNode, { node: 'node-1' }));
      signalAll(await victims['the node']!(), 'SIGKILL');
    }
    const resumed = await site.terminal.shell(`cd ~/project; ${toLine('--resume')}`);
    expect(resumed.stderr).toMatch(/--resume would repeat items .* on another machine[^]*das retry/);
    await expectOnce(await site.terminal.shell('cd ~/project; das retry last'));
  });
});

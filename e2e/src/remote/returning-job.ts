// A job whose changes of files return slowly enough for a kill in between.
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { getJoinHome, readState } from '@das/cluster-home';
import type { Ended } from '../support/command-line.js';
import { until } from '../support/harness.js';
import { listDescendants, readLines, signalAll, suspend } from '../support/processes.js';
import { saveHome } from '../workspace/differential.js';
import { listFuseProcesses, servesMount } from './link.js';
import type { RemoteSite } from './site.js';

type Victim = 'the node' | 'the FUSE server' | 'the file service' | 'the leader';
type Step = 'during the replay' | 'before the commit';

/** The replay of this many files lasts long enough to be interrupted. A second run of an item would fail, and add a line. */
const files = 400;
const createCommand = (count: number) =>
  `[ {} != 1 ] || { mkdir many; seq ${count} | (cd many; xargs touch); }; echo {} >> log; gzip -c {}.in > {}.out && rm {}.in && echo {}`;

/** Returns the command line that submits the job. Its second item creates `count` files. */
export const toLine = (flags: string, count = files) =>
  `das run ${flags} --range 0:3 --set items-per-part=1 --command '${createCommand(count)}'`;

export class ReturningJob {
  constructor(private readonly site: RemoteSite) {}

  /** Returns the processes of a victim. The supervisor starts a killed node again. */
  async find(victim: Victim): Promise<number[]> {
    const { machines, terminal, lab, clusterHome } = this.site;
    if (victim === 'the FUSE server') return listFuseProcesses(machines).filter(servesMount);
    if (victim === 'the file service') return readLines(join(terminal.folder, 'pid')).map(Number);
    const state = await readState(victim === 'the leader' ? clusterHome : getJoinHome(join(lab.home, 'das')));
    return [state!.nodes[0]!.process!.pid];
  }

  listProject(folder = ''): string[] {
    return readdirSync(join(this.site.home, 'project', folder)).sort();
  }

  /** Resolves when the replay has begun. */
  async submit(flags: string, count = files): Promise<{ readonly ended: Promise<Ended> }> {
    const { terminal, home } = this.site;
    await saveHome(terminal, { setup: 'touch {0..2}.in' });
    const ended = terminal.shell(`echo $$ > pid; cd ~/project; exec ${toLine(flags, count)}`);
    // The usual pause between two checks would let the replay end.
    let early: Ended | undefined;
    void ended.then((outcome) => (early = outcome));
    while (!existsSync(join(home, 'project/many/1')))
      await (early === undefined ? pause(3) : Promise.reject(new Error(early.stderr)));
    return { ended };
  }

  /** Holds the process that would continue the return. */
  async hold(step: Step): Promise<Disposable> {
    if (step === 'during the replay') return suspend(listDescendants(...(await this.find('the file service'))));
    const held = suspend(await this.find('the node'));
    await until('the replay has ended', async () => this.listProject().includes('1.out'));
    return held;
  }

  async expectOnce({ code, stdout, stderr }: Ended): Promise<void> {
    expect(code).toBe(0);
    expect(stdout.match(/\d+/g)).toEqual(['0', '1', '2']);
    expect(code === 0 || stderr).toBe(true);
    expect(this.listProject()).toEqual(['0.out', '1.out', '2.out', 'log', 'many']);
    expect(this.listProject('many').length).toEqual(files);
    expect(await this.site.run('sort ~/project/log')).toBe('0\n1\n2');
    await this.site.waitUntilUnmounted();
  }

  /** The file service is a part of the client, so its end cancels the job. */
  retry(): Promise<Ended> {
    return this.site.terminal.shell('cd ~/project; das retry last');
  }

  /** Runs the job remotely, kills the victim at this step, and expects each change once. */
  async survive(victim: Victim, step: Step): Promise<void> {
    const { ended } = await this.submit('--node lab-2');
    {
      using _held = await this.hold(step);
      signalAll(await this.find(victim), 'SIGKILL');
    }
    const first = await ended;
    await this.expectOnce(victim === 'the file service' ? await this.retry() : first);
  }
}

// Stops all processes of a run from time to time, as an overloaded machine does. It uses the freezer of control groups, because shells notice
// SIGSTOP, and SIGCONT would wake the nodes that a test has suspended.
import { existsSync, mkdtempSync, readFileSync, readdirSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const stallMs = 5_000;

/** The freezers of version 1 and version 2. */
const freezers = [
  { mount: '/sys/fs/cgroup/freezer', file: 'freezer.state', frozen: 'FROZEN', thawed: 'THAWED' },
  { mount: '/sys/fs/cgroup', file: 'cgroup.freeze', frozen: '1', thawed: '0' },
];

function removeGroup(folder) {
  for (const entry of readdirSync(folder, { withFileTypes: true }))
    if (entry.isDirectory()) removeGroup(join(folder, entry.name));
  rmdirSync(folder);
}

export class Stalls {
  /** The number of stalls so far. */
  count = 0;
  #freezer = freezers.find(({ mount }) => existsSync(join(mount, 'cgroup.procs')));
  #group;
  #timer;

  /**
   * Starts the stalls. `gapMs` is the mean time between two of them.
   * @throws Error if this user cannot create a control group.
   */
  constructor(gapMs) {
    try {
      this.#group = mkdtempSync(join(this.#freezer.mount, 'stalls-'));
    } catch (cause) {
      throw new Error('--stalls needs root, and a writable /sys/fs/cgroup', { cause });
    }
    this.#thawFor(gapMs);
  }

  /** Returns a command whose processes take part in the stalls, also if they become daemons. */
  wrap = (command) => ['sh', '-c', 'echo $$ > "$0/cgroup.procs" && exec "$@"', this.#group, ...command];

  /** Ends the stalls. A frozen process cannot even be killed. */
  stop() {
    clearTimeout(this.#timer);
    this.#set('thawed');
  }

  /** Returns the processes of the run, also those that have cleared their environment. */
  listProcesses() {
    const pids = readFileSync(join(this.#group, 'cgroup.procs'), 'utf8').split('\n').filter(Boolean);
    return pids.map((pid) => ({ pid: Number(pid) }));
  }

  /** Removes the control group, after its last process has exited. */
  remove = () => removeGroup(this.#group);

  #set = (state) => writeFileSync(join(this.#group, this.#freezer.file), this.#freezer[state]);

  #thawFor(gapMs) {
    this.#set('thawed');
    const freeze = () => {
      this.#set('frozen');
      this.count += 1;
      this.#timer = setTimeout(() => this.#thawFor(gapMs), stallMs);
    };
    this.#timer = setTimeout(freeze, gapMs * (0.5 + Math.random()));
  }
}

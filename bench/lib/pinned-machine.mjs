// A machine of one core, made of a home and a CPU affinity. A node with another home finds no workspace manifest of a job, so it runs remote parts.
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { run } from './processes.mjs';

export const program = join(import.meta.dirname, '../../dist/das.js');

/** Returns the time for which a core has been busy (ms). */
export function readCoreMs(core) {
  const line = readFileSync('/proc/stat', 'utf8').split('\n')[core + 1];
  const [user, nice, system, , , interrupts, softInterrupts] = line.split(' ').slice(1).map(Number);
  return 10 * (user + nice + system + interrupts + softInterrupts);
}

/** Creates a home with a project. All programs of the machine run on `core`, and its node has `slots` slots. */
export function createMachine(home, core, signal, slots = 1) {
  const cwd = join(home, 'project');
  mkdirSync(cwd, { recursive: true });
  // A download of `das` may need these.
  const network = Object.entries(process.env).filter(([name]) => /_PROXY$|_MIRROR$|^NODE_EXTRA_CA_CERTS$/i.test(name));
  const env = {
    ...Object.fromEntries(network),
    HOME: home,
    PATH: '/usr/bin:/bin',
    LANG: 'C.UTF-8',
    DAS_SEND_VARIABLES: 'all',
    DAS_SLOTS: String(slots),
    OMP_NUM_THREADS: '1',
  };
  const runOn = (cores, words, until = signal) =>
    run(['taskset', '-c', String(cores), ...words], { cwd, env, signal: until });
  return {
    cwd,
    env,
    shell: (text, cores = core) => runOn(cores, ['bash', '-c', text]),
    das: (...words) => runOn(core, [process.execPath, program, ...words]),
    /** Also works after Ctrl-C. */
    stop: () => runOn(core, [process.execPath, program, 'down'], new AbortController().signal),
  };
}

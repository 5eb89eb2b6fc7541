// @tier release
import { join } from 'node:path';
import { needs } from '@das/testing/run';
import { until } from '../support/harness.js';
import { type Terminal, machineForTests } from '../pages/machine.js';
import { findProcesses } from '../support/processes.js';
import { compareWithShell } from './differential.js';
import { makeTasks } from './tasks/make.js';
import { shellTasks } from './tasks/shell.js';
import { smallTasks } from './tasks/small.js';

needs('locales', 'make');

const openTerminal = machineForTests('das up --nodes 1 --detach');

describe('a workspace job equals the shell', () => compareWithShell(openTerminal, [...smallTasks, ...shellTasks]));

describe('das exec as the shell of make', () => compareWithShell(openTerminal, makeTasks));

describe('a stopped job leaves no process of an item', () => {
  /** Each line starts one process that never ends. The last but one has left the parent, the session, the variables and the pipes. */
  const starts = [
    'tail -f "$0" &',
    'setsid tail -f "$0" &',
    'env -i tail -f "$0" &',
    `(trap '' TERM INT HUP; setsid env -i tail -f "$0" > /dev/null 2>&1 &)`,
    'tail -f "$0"',
  ];
  async function interrupt({ shell }: Terminal): Promise<void> {
    await shell('kill -INT $(< pid); until grep -q Ctrl-C notes; do sleep 0.05; done; kill -INT $(< pid)');
  }

  it.each([
    ['after a second Ctrl-C', interrupt],
    ['after das cancel', ({ shell }: Terminal) => shell('das cancel last')],
  ])('%s', async (_, stop) => {
    const terminal = openTerminal();
    const program = join(terminal.folder, 'spread.sh');
    const findLeft = () => findProcesses('cmdline', `tail\0-f\0${program}`);
    await terminal.shell(`cat > ${program} <<'END'\n${starts.join('\n')}\nEND`);
    const ended = terminal.shell(`echo $$ > pid; exec das run --range 0:1 --command -- bash ${program} {} 2> notes`);
    try {
      await until('all processes run', async () => findLeft().length === starts.length);
      await stop(terminal);
      expect((await ended).code).toBe(130);
      await until('no process is left', async () => findLeft().length === 0);
    } finally {
      for (const pid of findLeft()) process.kill(pid, 'SIGKILL');
    }
  });
});

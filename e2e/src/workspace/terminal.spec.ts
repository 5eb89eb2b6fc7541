// @tier release
import { needs } from '@das/testing/run';
import { machineForTests } from '../pages/machine.js';

needs('tmux');

// Each shell has its own mount namespace, so the cluster of another shell would cause a note.
const openTerminal = machineForTests('true');

it('results, standard error, the bar and Ctrl-C do not garble each other in a terminal', async () => {
  const command = String.raw`echo out{}; echo err{} >&2; [ {} = a ] || printf open; [ {} != c ] || sleep 600`;
  const { stdout } = await openTerminal().shell(`export LANG=C.UTF-8 SHELL=/bin/bash; t() { tmux -S socket "$@"; }
das up --nodes 1 --detach >&2
show() { until t capture-pane -p | grep -q "$1"; do t has-session || exit; sleep 0.1; done; }
echo "das run '${command}' ::: a b c; echo exit \\$?; sleep 600" > line
t new-session -d -x 120 -y 30 "trap : INT; . ./line"
show '^item 3.*errc'; show '2/3 items'; t send-keys C-c; show Ctrl-C; t send-keys C-c; show '^exit'; t capture-pane -p | grep .; t kill-server`);
  const lines = stdout.trim().replaceAll(/j-\w+/g, 'ID').split('\n');
  const own = lines.filter((line) => line.includes('ID'));
  const ofItems = lines.filter((line) => !line.includes('ID'));
  expect(ofItems.sort()).toEqual([
    'ending the running items … (press Ctrl-C again to exit immediately)',
    'exit 130',
    'item 1 (a): erra',
    'item 2 (b): errb',
    'item 3 (c): errc',
    'note: item 3 was interrupted: c',
    'open',
    'outa',
    'outb',
  ]);
  for (const line of own) expect(line).toMatch(/^(job ID|cancelling job ID|note: finished items)[^█░]*$/);
});

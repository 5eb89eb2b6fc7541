// @tier release
// @needs procps
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { type Terminal, machineForTests } from '../pages/machine.js';

/*
 * Each start of an item adds a line to its log. An item waits while its gate exists, and then tells the ID of its worker. So each fault
 * meets a part with finished items that no commit contains. A gate opens only after the end of its first item, which would
 * otherwise move its input.
 */
const item = `echo x >> log/{}
n={}; if [ -e ~/gates/$n ]; then [ -e ~/held/$n.item ] || echo $$ > ~/held/$n.item; echo $PPID > ~/held/{}; while [ -e ~/gates/$n ]; do sleep 0.05; done; fi
mv in/{} out/{} || [ -e out/{} ]; echo {}`;
const tools = `wait_for() { until eval "$1"; do sleep 0.05; done; }
held() { wait_for "[ -s ~/held/$1 ]"; }
open() { wait_for "! ps -o stat= $(cat ~/held/$1.item) | grep -qv Z"; rm ~/gates/$1; }
open_after_stop() { wait_for_end $(cat ~/held/$1); open $1; }
node_of() { local pid=$(cat ~/held/$1); until [[ $(readlink /proc/$pid/exe) = */node ]]; do pid=$(ps -o ppid= $pid | tr -d ' '); done; echo $pid; }
kill_worker() { local worker=$(cat ~/held/$1); kill -KILL $worker; wait_for_end $worker; }
kill_node() { local worker=$(cat ~/held/$1); kill -KILL $(node_of $1); wait_for_end $worker; }
wait_for_end() { wait_for "[ ! -e /proc/$1 ]"; }
cancel_with_node() { das job pause last >&2; kill_node $1; wait_for 'das cancel last >&2'; open $1; }
journals() { echo ~/.local/state/das/workspaces/ended/$(das job last --json | grep -o '"workspace": *"[^"]*' | grep -o '[0-9a-f]*$').journals; }`;
/** With one slot, the job is exactly at the gate when the fault comes. */
const run = 'das run -j 1 --set items-per-part=20 --command "$(cat item)"';

async function prepare(terminal: Terminal, count: number, gates: readonly number[]): Promise<Terminal> {
  await terminal.shell(`rm -rf ~/gates ~/held ~/err; mkdir in out log ~/gates ~/held; cat > item <<'END'\n${item}\nEND
seq ${count} > ~/items; (cd in; xargs touch < ~/items); (cd ~/gates; touch ${gates.join(' ')})`);
  return { ...terminal, shell: (line) => terminal.shell(`${tools}\n${line}`) };
}

/** Returns the items that have started more than once, once for each further start. */
const listRepeated = ({ folder }: Terminal): number[] =>
  readdirSync(join(folder, 'log'))
    .flatMap((name) => Array<number>(readFileSync(join(folder, 'log', name)).length / 2 - 1).fill(Number(name)))
    .sort((one, other) => one - other);

const listNamed = (notes: string): number[] =>
  [...notes.matchAll(/item \d+ was interrupted and runs again: (\d+)$/gm)].map(([, number]) => Number(number));
const count = (to: number): string => Array.from({ length: to }, (_, at) => `${at + 1}\n`).join('');

describe('a command in a workspace job', () => {
  const openTerminal = machineForTests('das up --nodes 1 --detach');

  it('repeats only the interrupted items, and names them', async () => {
    const gates = [10, 30, 50, 70, 90, 110];
    const terminal = await prepare(openTerminal(), 140, gates);
    const { code, stdout, stderr } = await terminal.shell(`set -em
${run} --resume :::: ~/items > /dev/null & held 10; kill -TERM $!; wait $! || open_after_stop 10
${run} --resume :::: ~/items > /dev/null & held 30; das cancel last >&2; wait $! || open_after_stop 30
das retry last > /dev/null & held 50; ${run} --resume :::: ~/items && exit 1
kill_worker 50; open 50
held 70; kill_node 70; open 70
held 90; das down --now >&2; open 90; das up --nodes 1 --detach >&2
held 110; cancel_with_node 110; wait $! || das retry last`);
    expect({ code, isComplete: stdout === count(140), stderr }).toMatchObject({ code: 0, isComplete: true });
    expect(listRepeated(terminal)).toEqual(gates);
    expect([...new Set(listNamed(stderr))].sort((one, other) => one - other)).toEqual(gates);
    expect((await terminal.shell('das job last')).stdout).toMatch(/^repeated +item 50 was .*\n +item 110 was /m);
    expect((await terminal.shell('ls $(journals)')).stdout).toBe('origin\n');
  });

  it('--resume finds the finished items of a killed node, although their numbers have changed', async () => {
    const terminal = await prepare(openTerminal(), 20, [10]);
    const { stdout, stderr } = await terminal.shell(`${run} --resume :::: ~/items > /dev/null &
held 10; cancel_with_node 10; wait $!; tac ~/items > ~/reversed; ${run} --resume :::: ~/reversed | tac`);
    expect({ stdout, repeated: listRepeated(terminal), named: listNamed(stderr) }).toEqual({
      stdout: count(20),
      repeated: [10],
      named: [10],
    });
  });

  it('keeps the finished items of a worker that is killed behind a long one', async () => {
    const terminal = await prepare(openTerminal(), 20, [3]);
    const { stdout, stderr } = await terminal.shell(`${run} --items-per-slot 4 :::: ~/items > /dev/null &
held 3; wait_for '[ $(cat $(journals)/* | grep -c "{.end") = 19 ]'; kill_worker 3; open 3; wait $! || das retry last`);
    expect({ stdout, repeated: listRepeated(terminal), named: listNamed(stderr) }).toEqual({
      stdout: count(20),
      repeated: [3],
      named: [3],
    });
  });

  it('does not repeat the item of a killed worker if its input is missing', async () => {
    const terminal = await prepare(openTerminal(), 5, [3]);
    const { code, stdout, stderr } = await terminal.shell(`${run} :::: ~/items > /dev/null &
held 3; mv in/3 out; kill_worker 3; open 3; wait $! || das retry last`);
    expect(code).toBe(1);
    expect(stdout).toBe('1\n2\n4\n5\n');
    expect(listRepeated(terminal)).toEqual([]);
    expect(stderr).toContain('check item 3');
  });

  it('repeats with one command the items whose old outputs have changed, but none whose input is missing', async () => {
    const terminal = await prepare(openTerminal(), 2, [1, 2]);
    const command = `'echo new | tee out/{}.csv; '"$(cat item)"`;
    const stopped = await terminal.shell(`touch out/{1,2}.csv; set -m
das run -j 2 --command ${command} :::: ~/items > /dev/null & held 1; held 2; mv in/2 out
kill -TERM $!; wait $!; open_after_stop 1; open_after_stop 2; das retry last`);
    const [, line = ''] = /have restored them, run: (.*)/.exec(stopped.stderr) ?? [];

    const { stdout, stderr } = await terminal.shell(line);

    expect(stopped.stderr).toContain(
      '1 interrupted item may have finished, because these files have changed: out/1.csv',
    );
    expect(stopped.stderr).not.toContain('to run only what is missing');
    expect({ stdout, repeated: listRepeated(terminal) }).toEqual({ stdout: 'new\n1\n', repeated: [1] });
    expect(stderr).toContain('check item 2');
  });

  it('keeps the finished items of a job that ends because its first items have failed', async () => {
    const terminal = await prepare(openTerminal(), 40, [30]);
    const failing = `if [ {} -le 20 ] && [ -e ~/gates/30 ]; then until [ -s ~/held/30 ]; do sleep 0.05; done; exit 127; fi`;
    const { stdout, stderr } =
      await terminal.shell(`das run --set items-per-part=20 --command '${failing}; '"$(cat item)" :::: ~/items >&2
open_after_stop 30; das retry last`);
    expect({ stdout, repeated: listRepeated(terminal), named: listNamed(stderr) }).toEqual({
      stdout: count(40),
      repeated: [30],
      named: [30],
    });
  });
});

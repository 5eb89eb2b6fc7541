// The differential test: a task must have the same output, exit code and files with `das` as in the shell.
import { dirname } from 'node:path';
import type { Terminal } from '../pages/machine.js';
import type { Task } from './task.js';
import { readTree } from './tree.js';

/** Opens a terminal of the person. Its cluster decides where the items run. */
export type Place = () => Terminal;

/** The output, the exit code and all files of the home after a run. */
export type Outcome = Awaited<ReturnType<typeof runOnFreshRemoteNode>>;

/** Sends the items of a task to certain nodes. It calls `run` once, with shell lines that precede the command of the task. */
export type Distribution = (run: (prelude: string) => Promise<Outcome>) => Promise<Outcome>;

/** The paths in the home that belong to the cluster, to the manifests and to the terminals. They survive from run to run. */
const keptPaths = ['.local/state/das', 'work-*'];
/** Programs write these caches by themselves, and their content depends on the time and on the order of the items. */
const caches = /(?:^|\/)__pycache__$|^\.cache\/fontconfig$/;

const toPattern = (path: string): string => `^${path.replaceAll('.', '\\.').replace('*', '.*')}$`;
const ignored = new RegExp([...keptPaths.map(toPattern), caches.source].join('|'));
const quote = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;

const emptyHome = `cd; mkdir -p .local/state
find . -mindepth 1 ${keptPaths.map((path) => `-path './${path}' -prune -o`).join(' ')} \\
  ! -path ./.local ! -path ./.local/state -prune -exec rm -r -f {} +`;

/** Runs lines that must all succeed. The subshell keeps their variables out of the terminal. */
async function prepare({ shell }: Terminal, lines: readonly string[]): Promise<void> {
  expect(await shell(`(set -e +a\n${lines.join('\n')}\n)`)).toMatchObject({ code: 0 });
}

/** Creates the home once and saves it, because programs such as `jar` write the time into their files. */
export function saveHome(terminal: Terminal, { files = {}, setup = '' }: Partial<Task>): Promise<void> {
  const write = ([path, text]: [string, string]) =>
    `mkdir -p ${quote(dirname(path))}; printf %s ${quote(text)} > ${quote(path)}`;
  const excluded = keptPaths.map((path) => `--exclude='./${path}'`).join(' ');
  return prepare(terminal, [
    emptyHome,
    ...Object.entries(files).map(write),
    `mkdir -p project; cd project\n${setup}`,
    `tar -c -f ${terminal.folder}/home.tar -C ~ ${excluded} .`,
  ]);
}

/** Runs a line on a fresh copy of the home. The path is always the same, because compilers write it into their output. */
export async function runOnFreshRemoteNode(terminal: Terminal, { profile = '' }: Partial<Task>, line: string) {
  await prepare(terminal, [emptyHome, `tar -x -p -f ${terminal.folder}/home.tar`]);
  const { code, stdout } = await terminal.shell(`(set +a; cd ~/project\n${profile}\n${line}\n)`);
  return { code, stdout, tree: readTree(dirname(terminal.folder), ignored) };
}

/** Declares one test for each task. It compares the whole home, so it also finds a file that `das` leaves behind. */
export function compareWithShell(
  place: Place,
  tasks: readonly Task[],
  distribute: Distribution = (run) => run(''),
): void {
  it.each(tasks.map((task) => [task.title, task] as const))('%s', async (_, task) => {
    const terminal = place();
    await saveHome(terminal, task);
    const serial = await runOnFreshRemoteNode(terminal, task, task.serial);
    expect(serial).toMatchObject({ code: task.code ?? 0, stdout: expect.stringMatching(task.prints) });
    expect(await distribute((prelude) => runOnFreshRemoteNode(terminal, task, `${prelude}\n${task.das}`))).toEqual(
      serial,
    );
  });
}

// @tier slice
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { NodeView } from '@das/contracts';
import { needs } from '@das/testing/run';
import { type Ended, startProcess } from '../command-line.js';
import { dasProgram, needsCluster, repository, until } from '../harness.js';
import type { Namespace } from '../namespace.js';
import { TwoMachines } from '../two-machines.js';
import { followSteps, listSteps, readPage } from './page.js';

needsCluster();
needs('mount', 'iproute', 'fuse');

const machines = new TwoMachines();
const { first, second, firstAddress } = machines;

/** The address of the first machine in the pages, and the command that joins it. */
const shownAddress = '192.0.2.1';
const joinCommand = /echo das_\S+ \| das join \S+ -/;
let printedJoinCommand = '';

const getFolder = ({ name }: Namespace): string => join(machines.folder, `${name}-work`);
const getHome = ({ name }: Namespace): string => join(machines.folder, `${name}-home`);

function runOn(machine: Namespace, line: string): Promise<Ended> {
  const das = `das() { "${process.execPath}" "${dasProgram}" "$@"; }`;
  // With its own HOME, the second machine runs jobs on a copy.
  const env = { ...process.env, HOME: getHome(machine), DAS_HOME: join(machines.folder, machine.name), DAS_SLOTS: '2' };
  return startProcess(machine.enter(['bash', '-c', `${das}\n${line}`]), getFolder(machine), env).ended;
}

/** Runs a command of a page as a reader does: on the machine that its comment names, and with the real address and invitation. */
async function typeCommand(command: string): Promise<Ended> {
  const line = command.replace(shownAddress, firstAddress).replace(joinCommand, () => printedJoinCommand);
  const ended = await runOn(command.endsWith('# on green') ? second : first, line);
  printedJoinCommand = joinCommand.exec(ended.stdout)?.[0] ?? printedJoinCommand;
  return {
    ...ended,
    stdout: ended.stdout.replace(joinCommand, `echo das_… | das join https://${shownAddress}:28481 -`),
  };
}

const follow = (page: string, section?: string): Promise<void> =>
  followSteps(listSteps(readPage(page, section)), getFolder(first), typeCommand);

const waitForGreen = (what: string, fits: (node: NodeView) => boolean): Promise<boolean> =>
  until(`green ${what}`, async () => {
    const { nodes } = JSON.parse((await runOn(first, 'das status --json')).stdout) as { nodes: NodeView[] };
    return nodes.some((node) => node.name === 'green' && fits(node));
  });

/** Disconnects the second machine and then kills its processes, so that not even its closed connections tell the first one. */
function switchOffGreen(): void {
  second.run('ip', 'link', 'set', 'eth0', 'down');
  const pids = second.listProcesses();
  expect(pids).not.toEqual([]);
  // The exit code is ignored, because a process can exit with its parent before it gets the signal.
  spawnSync('bash', ['-c', `kill -KILL ${pids.join(' ')}`]);
}

// The pages are one story, so each test continues where the previous one has ended.
describe('a new user', () => {
  beforeAll(async () => {
    await machines.make();
    for (const folder of [first, second].flatMap((machine) => [getFolder(machine), getHome(machine)]))
      mkdirSync(folder);
    cpSync(join(repository, 'examples/word-count/corpus'), join(getFolder(first), 'messages'), { recursive: true });
  });
  afterAll(async () => {
    for (const machine of [second, first]) await runOn(machine, 'das down');
    await machines.remove();
  });

  it('runs a first job', () => follow('docs/tutorial/first-job.md'));
  it('processes real files', () => follow('docs/tutorial/real-files.md'));
  it('adds a second machine', () => follow('docs/tutorial/second-machine.md'));

  it('gets the complete result although the second machine is switched off during the job', async () => {
    const page = 'docs/tutorial/kill-a-machine.md';
    await follow(page, 'Start a slow job');
    await waitForGreen('has work', ({ running }) => running > 0);
    switchOffGreen();
    await waitForGreen('is dead', ({ state }) => state === 'dead');
    await follow(page, 'Pull the plug');

    second.run('ip', 'link', 'set', 'eth0', 'up');
    await follow(page, 'Bring it back');
    await waitForGreen('is alive again', ({ state }) => state === 'alive');
    await follow(page, 'Clean up');
  });
});

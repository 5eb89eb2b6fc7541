// @tier ci
import { join } from 'node:path';
import type { NodeView } from '@das/contracts';
import { needs } from '@das/testing/run';
import { until } from '../support/harness.js';
import { SshSite } from '../ssh/site.js';
import { followSteps, listSteps, readPage } from './page.js';

needs('python');
const tutorial = 'docs/tutorial.md';
const site = new SshSite({ servers: ['lab1'], detectors: {} });

const typeCommand = (command: string) => site.laptop.shell(`cd sentences; export DAS_SLOTS=2\n${command}`);

const follow = (page: string, section?: string): Promise<void> =>
  followSteps(listSteps(readPage(page, section)), join(site.laptop.options.homes, 'ada/sentences'), typeCommand);

const waitForHost = (what: string, fits: (node: NodeView) => boolean): Promise<boolean> =>
  until(`lab1 ${what}`, async () => {
    const { nodes } = JSON.parse((await typeCommand('das status --json')).stdout) as { nodes: NodeView[] };
    return nodes.some((node) => node.name === 'lab1' && fits(node));
  });

// The sections are one story, so each test continues where the previous one has ended.
describe('a new user', () => {
  beforeAll(() => site.laptop.run('mkdir sentences; cp -r /home/.clone/examples/word-count/corpus sentences/messages'));

  it('runs a command', () => follow(tutorial, 'Run a command'));
  it('runs a function', () => follow(tutorial, 'Run a function'));
  it('repairs a failed item', () => follow(tutorial, 'Repair a failed item'));
  it('adds a second machine', () => follow(tutorial, 'Add a second machine'), 300_000);

  it('controls what that machine can access', () => follow('docs/guides/cluster/host-access.md'), 300_000);

  it('gets the complete result although the second machine is switched off during the job', async () => {
    const host = site.getServer('lab1');
    await follow(tutorial, 'Start a slow job');
    await waitForHost('has work', ({ running }) => running > 0);
    // Without its network, not even the closed connections of the machine inform the first one.
    await host.run('ip link set eth0 down', 'root');
    expect(host.signal('SIGKILL')).toBeGreaterThan(0);
    await waitForHost('is dead', ({ state }) => state === 'dead');
    await follow(tutorial, 'Pull the plug');

    await host.run('ip link set eth0 up', 'root');
    await follow(tutorial, 'Bring it back');
    await waitForHost('is alive again', ({ state }) => state === 'alive');
    await follow(tutorial, 'Clean up');
  }, 300_000);
});

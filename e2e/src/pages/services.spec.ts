// @tier release
import { needs } from '@das/testing/run';
import { readTitle, findProcesses, listDescendants, signalAll } from '../support/processes.js';
import { machineForTests } from './machine.js';
import { followSteps, listSteps, readPage } from './page.js';

needs('python');

// The guide kills services, and patient detectors would need a minute to notice that.
const openTerminal = machineForTests('true', { detectors: {} });

it('a reader runs, restarts, scales and replaces a service', async () => {
  const { folder, shell } = openTerminal();
  try {
    await followSteps(listSteps(readPage('docs/guides/cluster/services.md')), folder, shell);
  } finally {
    await shell('das down --home extra; das down');
    signalAll(findProcesses('environ', `\0DAS_HOME=${folder}/home\0`), 'SIGKILL');
  }
}, 400_000);

it('the example election leads two nodes, and the second one takes over', async () => {
  const { folder, shell } = openTerminal();
  try {
    await followSteps(listSteps(readPage('examples/lease-election/README.md')), folder, shell);
  } finally {
    await shell('das down');
    signalAll(findProcesses('environ', `\0DAS_HOME=${folder}/home\0`), 'SIGKILL');
  }
}, 400_000);

it('each process has a short line in ps, with its node and its role', async () => {
  const { shell } = openTerminal();
  const { stdout, ...ended } = await shell(`set -e; das up --split --detach >&2
    echo 'def map(x): return x' > a.py; echo 'export const map = (x) => x' > a.mjs
    for script in a.py a.mjs; do das run --sandbox $script ::: 1 >&2; done
    das run --detach sleep ::: 600 >&2; until das job last --json | grep -q '"running":\\[{'; do sleep 0.1; done
    das status --json`);
  expect(ended).toMatchObject({ code: 0 });
  type Process = { readonly pid: number };
  const { local } = JSON.parse(stdout) as {
    local: { supervisor: Process; nodes: [{ process: Process; services: { name: string; process: Process }[] }] };
  };
  const [node] = local.nodes;
  expect(readTitle(local.supervisor.pid)).toMatch(/^das: supervisor /);
  expect(node.services).toHaveLength(6);
  for (const { name, process } of node.services) expect(readTitle(process.pid)).toMatch(`das: node-1: ${name} `);
  const lines = listDescendants(node.process.pid).map(readTitle);
  expect(lines.filter((line) => line.length > 200)).toEqual([]);
  for (const role of ['reaper', 'fork server', 'sandbox', 'worker', 'JavaScript worker'])
    expect(lines).toContain(`das: node-1: ${role}`);
}, 400_000);

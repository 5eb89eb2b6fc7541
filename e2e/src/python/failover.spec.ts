// @tier release
import { join } from 'node:path';
import type { NodeView } from '@das/contracts';
import { needs } from '@das/testing/run';
import { Gate } from '../support/gate.js';
import { until } from '../support/harness.js';
import { pythonClusterForTests, pythons, runChecked, sdk } from './pytest.js';

needs('python');

describe('a Python client whose contact node is the leader, and is killed', () => {
  const gate = new Gate();
  const settings = { nodes: 3, slots: 3, detectors: 'real', env: { DAS_SCRIPT_READ_PATHS: gate.folder } } as const;
  const { running, getEnv } = pythonClusterForTests(pythons.debian, settings);

  it('completes each of 1,000 futures once, with the right value', async () => {
    const { leader } = await running.node(1).leader();
    const doomed = running.cluster.getNode(leader!);
    const watcher = running.node(running.cluster.nodes.findIndex(({ name }) => name !== doomed.name) + 1);

    // The client knows one address, and learns the others from it. Gossip spreads them up to a few seconds after the nodes are ready.
    const asked = running.node(running.cluster.nodes.indexOf(doomed) + 1);
    const isAnnounced = ({ state, restUrl }: NodeView) => state === 'alive' && restUrl !== undefined;
    await until('the contact knows all addresses', async () => (await asked.nodes()).filter(isAnnounced).length === 3);
    const env = { ...getEnv(), DAS_URL: doomed.rest, GATE: gate.file };
    const printed = runChecked([pythons.debian, join(__dirname, 'many_calls.py')], sdk, env);
    const hasCalls = async () => (await watcher.liveParts('last', doomed.name).catch(() => [])).length > 0;
    const isMidway = async () => (await hasCalls()) && (await watcher.view('last')).items.committed > 0;
    await Promise.race([printed, until(`${doomed.name} runs calls`, isMidway)]);
    await doomed.kill('SIGKILL');
    gate.open();

    expect(JSON.parse(await printed)).toEqual({ wrong: [], completions: 1_000, jobs: 1 });
  });
});

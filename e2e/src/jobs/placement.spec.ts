// @tier release
import { type NodeView, api } from '@das/contracts';
import { script, clusterForTests, until } from '../support/harness.js';
import { requestOverBus } from '../support/bus-requests.js';

const where = script('import das\ndef map(item):\n    return das.node\n');

describe('the nodes of a cluster', () => {
  const running = clusterForTests({
    nodes: 2,
    nodeEnv: (node) => ({ DAS_LABELS: node === 'node-2' ? 'gpu=a100' : 'zone=a' }),
  });
  const ask = async <T>(verb: string, body: object): Promise<T> =>
    (await requestOverBus(running, `nodes.${verb}`, body)).json<T>();
  const findNode = async (name: string): Promise<NodeView> =>
    (await running.node(1).nodes()).find((node) => node.name === name)!;
  const run = async (placement?: object): Promise<Set<string>> => {
    const job = await running.runJob({ code: where, input: { range: [0, 40] }, itemsPerPart: 1, placement });
    expect(job).toMatchObject({ state: 'succeeded' });
    return new Set((await running.node(2).results(job.id)).trimEnd().split('\n'));
  };

  it('run only the jobs whose placement permits them', async () => {
    expect(await run({ gpu: ['a100', 'h100'] })).toEqual(new Set(['"node-2"']));
    expect(await run({ name: ['node-1'], zone: [] })).toEqual(new Set(['"node-1"']));
    expect(await run({ id: [(await findNode('node-2')).id] })).toEqual(new Set(['"node-2"']));
    await expect(run({ gpu: ['yes'] })).rejects.toMatchObject({
      status: 400,
      problem: {
        code: 'NODE_NONE_FITS',
        detail: 'no node has gpu=yes: it is missing on node-1, and is "a100" on node-2',
      },
    });
  });

  it('get no new work while they are drained, also after a restart', async () => {
    const { id } = await findNode('node-2');
    expect(await running.node(1).call(api.drainNode, { node: 'node-2' })).toMatchObject({
      id,
      drained: true,
    });
    await running.cluster.getNode('node-2').restart();
    await until('node-2 is back', async () => (await findNode('node-2')).drained === true);
    expect((await findNode('node-2')).id).toBe(id);
    expect(await run()).toEqual(new Set(['"node-1"']));
    const both = { code: { text: 'def main(params): pass' }, placement: { name: ['node-1', 'node-2'] } };
    expect((await running.runJob(both)).notes).toEqual(['skipped: node-2 is not available (drained)']);
    expect(await ask('resume', { node: id })).toMatchObject({ name: 'node-2', drained: false });
    expect(await run({ name: ['node-2'] })).toEqual(new Set(['"node-2"']));
    expect((await ask<{ nodes: NodeView[] }>('list', {})).nodes.map(({ name }) => name)).toEqual(['node-1', 'node-2']);
    expect(await ask('drain', { node: 'node-9' })).toMatchObject({
      code: 'NODE_NOT_FOUND',
      expected: 'one of node-1, node-2',
    });
  });
});

import { StubCluster, view } from './testing/stub-cluster.js';

describe('das exec', () => {
  const stub = StubCluster.forTests();

  const endWith = async (state: string, command: object, failure?: object, options: string[] = []) => {
    const job = view(state, { command, failure });
    stub.routes['GET /v1/jobs/j-1/output?follow=1'] = (_, response) => void response.end();
    stub.routes['GET /v1/jobs/j-1'] = (_, response) => void response.end(JSON.stringify(job));
    const { code, err } = await stub.das(['exec', ...options, '--', 'x']);
    return [code, err];
  };
  const failed = { code: 'COMMAND_FAILED', message: 'the command ended' };

  it('has the exit code of the command, and adds nothing to its output', async () => {
    expect(await endWith('succeeded', { exitCode: 0 })).toEqual([0, '']);
    expect(await endWith('failed', { exitCode: 3 }, failed)).toEqual([3, '']);
    expect(await endWith('failed', { signal: 'SIGTERM' }, failed)).toEqual([143, '']);
  });

  it('names its own flag if the cluster refuses a value', async () => {
    const problem = {
      status: 400,
      code: 'REQUEST_INVALID',
      field: 'command.graceMs',
      detail: 'too small',
      title: 'Invalid',
      type: 'about:blank',
      retryable: false,
    };
    stub.routes['POST /v1/jobs'] = (_, response) => void response.writeHead(400).end(JSON.stringify(problem));
    const { err } = await stub.das(['exec', '--grace', '1h', '--', 'x']);
    expect(err).toContain('field: --grace');
  });

  it('reports the nodes on which the command failed', async () => {
    const nodes = [{ name: 'node-1', id: 'a', state: 'alive', labels: {} }];
    stub.routes['GET /v1/nodes'] = (_, response) => void response.end(JSON.stringify({ nodes }));
    expect(await endWith('failed', { exitCode: 3 }, failed, ['--each'])).toEqual([3, 'note: node-1: exit code 3\n']);
  });

  it.each([
    [['--node', 'node-9'], '--node'],
    [['--node', 'node-1', '--label', 'gpu'], '--node and --label'],
  ])('names the options %p if no available node matches them', async (options, named) => {
    const nodes = [{ name: 'node-1', id: 'a', state: 'alive', labels: {} }];
    stub.routes['GET /v1/nodes'] = (_, response) => void response.end(JSON.stringify({ nodes }));
    const { code, err } = await stub.das(['exec', '--each', ...options, '--', 'x']);
    expect({ code, err }).toEqual({ code: 125, err: expect.stringContaining(`no available node matches ${named}\n`) });
  });

  it.each<[string[], number, string]>([
    [['--node', 'node-1,node-9'], 125, 'no node has name=node-9; the nodes are node-1, node-2 and node-3'],
    [['--node', 'node-1,node-2'], 125, 'node-2 is not available (dead)'],
    [['--node', 'node-1,node-3', '--label', 'gpu'], 125, 'node-3 lacks the label gpu'],
    [['--label', 'gpu=a100,h100'], 0, 'no node has gpu=h100'],
    [[], 0, 'node-2 is not available (dead)'],
  ])('has a note for what --each %j skips, and the exit code %d', async (options, code, note) => {
    const nodes = [
      { name: 'node-1', state: 'alive', labels: { gpu: 'a100' } },
      { name: 'node-2', state: 'dead', labels: {} },
      { name: 'node-3', state: 'alive', labels: {} },
    ];
    stub.routes['GET /v1/nodes'] = (_, response) => void response.end(JSON.stringify({ nodes }));
    const ended = await endWith('succeeded', { exitCode: 0 }, undefined, ['--each', ...options]);
    expect(ended).toEqual([code, expect.stringContaining(note)]);
  });

  it('explains why the command was killed', async () => {
    const time = { code: 'LIMIT_TIME', message: 'ran for more than 1 s' };
    expect(await endWith('failed', { signal: 'SIGKILL' }, time)).toEqual([
      137,
      expect.stringContaining('more than 1 s'),
    ]);
    const memory = { ...failed, hint: 'raise --memory' };
    expect(await endWith('failed', { signal: 'SIGKILL' }, memory)).toEqual([137, expect.stringContaining('--memory')]);
  });

  it('has the exit code 125 if the command was lost, even if its signal is known', async () => {
    const lost = { code: 'COMMAND_LOST', message: 'the node stopped' };
    expect(await endWith('failed', { signal: 'SIGTERM' }, lost)).toEqual([
      125,
      expect.stringContaining('node stopped'),
    ]);
  });
});

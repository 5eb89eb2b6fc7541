import { StubCluster, view } from './testing/stub-cluster.js';

const stub = StubCluster.forTests();

const reply = (route: string, value: object, status = 200): void => {
  stub.routes[route] = (_, response) => void response.writeHead(status).end(JSON.stringify(value));
};

async function listErrors(...args: string[]): Promise<unknown[]> {
  const { code, err } = await stub.das(['--json', ...args]);
  expect(code).not.toBe(0);
  return err
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as unknown);
}

const withDetail = (text: string) => ({ error: { detail: expect.stringContaining(text) } });

describe('with --json, an error is JSON', () => {
  it.each([
    [['jbos'], 'unknown command'],
    [['jobs', '--limt'], 'unknown option'],
    [['retry'], 'missing required'],
  ])('for the command line %j', async (args, text) =>
    expect(await listErrors(...args)).toMatchObject([withDetail(text)]),
  );

  it.each([
    ['job.py', [withDetail('has other content')]],
    ['.git/config', [withDetail('was not downloaded'), { event: 'files' }, withDetail('was refused')]],
  ])('for the download of %s', async (path, expected) => {
    for (const query of ['', '?*'])
      reply(`GET /v1/jobs/j-1/files${query}`, { files: [{ item: 0, path, bytes: 1, sha256: 'a'.repeat(64) }] });
    expect(await listErrors('files', 'j-1', '--output-dir', '.')).toMatchObject(expected);
  });

  it('for a command that was lost', async () => {
    stub.routes['GET /v1/jobs/j-1/output?*'] = (_, response) => void response.end();
    reply('GET /v1/jobs/j-1', view('failed', { failure: { code: 'COMMAND_LOST', message: 'lost' } }));
    expect(await listErrors('exec', '--', 'x')).toMatchObject([{ state: 'failed' }]);
  });

  it('for one node of --each', async () => {
    reply('GET /v1/nodes', { nodes: [{ name: 'n1', state: 'alive', labels: {} }] });
    reply('POST /v1/jobs', { type: 't', title: 't', status: 400, detail: 'no', code: 'REQUEST_INVALID' }, 400);
    expect(await listErrors('exec', '--each', '--', 'x')).toMatchObject([{ node: 'n1', ...withDetail('no') }]);
  });
});

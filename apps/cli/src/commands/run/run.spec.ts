import { StubCluster } from '../../testing/stub-cluster.js';

const stub = StubCluster.forTests();

it.each([
  ['--cpus', '3'],
  ['--gpus', '1'],
  ['--memory', '2G'],
])('refuses %s %s before it sends files, if no node has that much', async (flag, value) => {
  const limits = { memoryBytes: 2 ** 30, fileBytes: 1, scratchBytes: 1, processes: 1 };
  const nodes = [{ name: 'a', state: 'alive', slots: 2, limits }];
  stub.routes['GET /v1/nodes'] = (_, response) => response.end(JSON.stringify({ nodes }));
  const { code, err } = await stub.das([
    'run',
    '--command',
    'true',
    '--include',
    'job.py',
    '--range',
    '0:1',
    flag,
    value,
  ]);
  expect({ code, err, requests: stub.requests.at(-1) }).toEqual({
    code: 2,
    err: expect.stringContaining(`field: ${flag}`),
    requests: '/v1/nodes',
  });
});

it('suggests --read for an included file outside of the folder', async () =>
  expect((await stub.das(['run', 'job.py', '--include', '/srv/a'])).err).toContain('--read /srv/a'));

describe('--set idempotency-key', () => {
  const words = ['run', 'job.py', '--range', '0:3', '--set'];

  it('is the key of the submission, which also has the metadata', async () => {
    const keys: unknown[] = [];
    const accept = stub.routes['POST /v1/jobs']!;
    stub.routes['POST /v1/jobs'] = (request, response) => {
      keys.push(request.headers['idempotency-key']);
      accept(request, response);
    };
    await stub.das([...words, 'idempotency-key=night-7', '--set', 'metadata={"order":7,"user":"ada"}']);
    expect(keys).toEqual(['night-7']);
    expect(stub.uploads[0]).toContain('"metadata":{"order":7,"user":"ada"}');
  });

  it.each([
    [['idempotency-key=two words'], '1 to 255 visible ASCII characters'],
    [['idempotency-key=night-7', '--resume'], 'das retry'],
    [['metadata=7'], 'not a JSON object'],
  ])('is refused with %j', async (more, advice) =>
    expect(await stub.das([...words, ...more])).toMatchObject({ code: 2, err: expect.stringContaining(advice) }),
  );
});

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createHash } from 'node:crypto';
import { StubCluster, view } from './testing/stub-cluster.js';

describe('das retry of a job that writes files', () => {
  const stub = StubCluster.forTests();
  beforeEach(() => {
    const job = JSON.stringify(view('succeeded', { outputFiles: true }));
    const sha256 = createHash('sha256').update('text').digest('hex');
    const files = [{ item: 0, path: 'a.txt', bytes: 4, sha256 }];
    Object.assign(stub.routes, {
      'POST /v1/jobs/j-1/retry': stub.routes['POST /v1/jobs']!,
      'GET /v1/jobs/j-1': (_, response) => response.end(job),
      'GET /v1/jobs/j-1/files': (_, response) => response.end(JSON.stringify({ files })),
      [`GET /v1/objects/${sha256}`]: (_, response) => response.end('text'),
    } satisfies StubCluster['routes']);
  });

  it('downloads the files with --output-dir', async () => {
    const { code, out } = await stub.das(['retry', 'j-1', '--output-dir', 'out']);
    expect([code, out, readFileSync(join(stub.cwd, 'out', 'a.txt'), 'utf8')]).toEqual([0, '', 'text']);
  });

  it('says how to download the files without --output-dir', async () => {
    const { code, out, err } = await stub.das(['retry', 'j-1']);
    expect([code, out]).toEqual([0, '1\n2\n3\n']);
    expect(err).toContain('download the files of the job, if it wrote any: das files j-1 --output-dir DIR');
  });
});

describe('das retry last', () => {
  const stub = StubCluster.forTests();
  const listing = (...jobs: object[]): void => {
    stub.routes['GET /v1/jobs?once=0&limit=1'] = (_, response) => response.end(JSON.stringify({ jobs }));
    stub.routes['POST /v1/jobs/j-1/retry'] = stub.routes['POST /v1/jobs']!;
  };

  it('continues the newest job that is no command of das exec', async () => {
    listing(view('cancelled'));
    expect(await stub.das(['retry', 'last'])).toMatchObject({ code: 0, out: '1\n2\n3\n' });
  });

  it('reports an error if there is no such job', async () => {
    listing();
    expect(await stub.das(['retry', 'last'])).toMatchObject({
      code: 2,
      err: expect.stringContaining('no job to retry'),
    });
  });
});

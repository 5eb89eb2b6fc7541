import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { StubCluster, newEndedEvent, progress, sse, view } from './testing/stub-cluster.js';

describe('an interrupted das run', () => {
  const stub = StubCluster.forTests();
  let { cwd, routes } = stub;
  beforeEach(() => ({ cwd, routes } = stub));
  const das: StubCluster['das'] = (...given) => stub.das(...given);

  it('cancels the job on the first interrupt and exits with 130', async () => {
    let state = 'running';
    routes['GET /v1/jobs/j-1/events'] = (_, response) => {
      response.write(sse(progress));
      routes['POST /v1/jobs/j-1/cancel'] = (_request, answer) => {
        state = 'cancelled';
        answer.end(JSON.stringify(view(state)));
        response.end(sse(newEndedEvent(state)));
      };
      stub.interrupt?.();
    };
    routes['GET /v1/jobs/j-1'] = (_, response) => response.end(JSON.stringify(view(state)));
    const { code, out, err } = await das(['run', 'job.py', '--range', '0:3']);
    expect({ code, out }).toEqual({ code: 130, out: '' });
    expect(err).toContain('cancelling job j-1');
    expect(err).toContain('job j-1 cancelled');
  });

  it('says at Ctrl-Z that the job continues', async () => {
    routes['GET /v1/jobs/j-1/events'] = (_, response) => (stub.suspend?.(), response.end());
    const { code, err } = await das(['run', 'job.py', '--range', '0:3']);
    expect({ code, suspend: stub.suspend }).toEqual({ code: 0, suspend: undefined });
    expect(err).toContain('note: job j-1 continues; to pause it, run: das job pause j-1\n');
  });

  it('cancels the job if the interrupt arrives before the response to the submission', async () => {
    let state = 'running';
    const methods: string[] = [];
    const submitted = view('submitted');
    routes['POST /v1/jobs'] = (request, response) => {
      request.resume().on('end', () => {
        stub.interrupt?.();
        response.writeHead(202).end(JSON.stringify(submitted));
      });
    };
    routes['POST /v1/jobs/j-1/cancel'] = (request, response) => {
      methods.push(request.method ?? '');
      state = 'cancelled';
      response.end(JSON.stringify(view(state)));
    };
    routes['GET /v1/jobs/j-1/events'] = (_, response) => response.end();
    routes['GET /v1/jobs/j-1'] = (_, response) => response.end(JSON.stringify(view(state)));
    for (const detach of [[], ['--detach']]) {
      state = 'running';
      const { code, out, err } = await das(['run', 'job.py', '--range', '0:3', ...detach]);
      expect({ code, out, methods: methods.splice(0) }).toEqual({ code: 130, out: '', methods: ['POST'] });
      expect(err).toContain('job j-1 cancelled');
      expect(err).not.toContain('before the job was submitted');
    }
  });

  describe('after the cancellation', () => {
    const cancel = (more: object): void => {
      routes['GET /v1/jobs/j-1/events'] = (_, response) => {
        routes['POST /v1/jobs/j-1/cancel'] = (_request, answer) => (answer.end('{}'), response.end());
        stub.interrupt?.();
      };
      routes['GET /v1/jobs/j-1'] = (_, response) => response.end(JSON.stringify(view('cancelled', more)));
    };

    it('downloads the files of the finished items, and says how to continue the job', async () => {
      const sha256 = createHash('sha256').update('text').digest('hex');
      const files = [{ item: 0, path: 'a.txt', bytes: 4, sha256 }];
      routes['GET /v1/jobs/j-1/files'] = (_, response) => response.end(JSON.stringify({ files }));
      routes[`GET /v1/objects/${sha256}`] = (_, response) => response.end('text');
      cancel({ outputFiles: true });
      const { code, err } = await das(['run', 'job.py', '--range', '0:3', '--output-dir', "Ann's", '--output', 'all']);
      expect(err).toContain(`continue the job with: das retry j-1 --output all --output-dir 'Ann'\\''s'\n`);
      expect(code).toBe(130);
      expect(readFileSync(join(cwd, "Ann's", 'a.txt'), 'utf8')).toBe('text');
    });

    it('does not offer to continue a job whose items are not all known', async () => {
      cancel({ items: { total: 3, final: false, committed: 1, failed: 0 } });
      expect((await das(['run', 'job.py'])).err).not.toContain('das retry');
    });
  });

  it('aborts an incomplete upload', async () => {
    routes['POST /v1/jobs'] = (request) => void request.once('data', () => stub.interrupt?.());
    writeFileSync(join(cwd, 'big.ndjson'), '1\n'.repeat(15_000_000));
    const { code, out, err } = await das(['run', 'job.py', '--input', 'big.ndjson']);
    expect({ code, out, err }).toEqual({ code: 130, out: '', err: 'cancelled before the job was submitted\n' });
  });

  it('stops the download of files, says how to continue it, and exits with 130', async () => {
    const file = { item: 0, path: 'a.bin', bytes: 9, sha256: 'abc' };
    routes['GET /v1/jobs/j-1/files'] = (_, response) => response.end(JSON.stringify({ files: [file] }));
    routes['GET /v1/objects/abc'] = (_, response) => response.write('part', () => stub.interrupt?.());
    const { code, err } = await das(['run', 'job.py', '--range', '0:3', '--output-dir', 'out']);
    expect({ code, err: err.split('\n').at(-2) }).toEqual({
      code: 130,
      err: 'stopped the download; `das files j-1 --output-dir out` continues with the incomplete files (.das-*.part)',
    });
  });

  it('exits on the third interrupt and closes its connections', async () => {
    const streamClosed = new Promise<void>((closed) => {
      routes['GET /v1/jobs/j-1/events'] = (_, response) => {
        response.write(sse(progress));
        response.once('close', closed);
        stub.interrupt?.();
      };
    });
    routes['POST /v1/jobs/j-1/cancel'] = () => stub.interrupt?.();
    routes['POST /v1/jobs/j-1/cancel?now=1'] = () => stub.interrupt?.();
    const { code, err } = await das(['run', 'job.py', '--range', '0:3']);
    expect({ code, err: err.split('\n').at(-2) }).toEqual({
      code: 130,
      err: 'exited without waiting for the cancellation; check the job with `das job j-1`',
    });
    await streamClosed;
  });
});

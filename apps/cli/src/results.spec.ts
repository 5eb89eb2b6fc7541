import { readFileSync, readdirSync, rmSync, writeFileSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { StubCluster, sse, newEndedEvent, view } from './testing/stub-cluster.js';

const failure = { code: 'ITEM_RAISED', message: 'ValueError: no luck', item: 47, part: 'map:40-50', node: 'node-2' };
const failureLine = (code: string) => `{"$failed":{"code":"${code}","message":"x"}}\n`;

describe('the result of a job', () => {
  const stub = StubCluster.forTests();

  const serveJob = (state: string, more: object = {}): void => {
    stub.routes['GET /v1/jobs/j-1'] = (_, response) => response.end(JSON.stringify(view(state, more)));
  };
  /** Simulates a job that ends while a client reads its result. `state` is the final state of the job. */
  const endWhileRead = (lines: string, state: string, more: object = {}): void => {
    serveJob('running');
    stub.routes['GET /v1/jobs/j-1/results?follow=1'] = (_, response) => {
      serveJob(state, more);
      response.end(lines);
    };
  };

  it('is printed after the end of a running job', async () => {
    serveJob('running');
    stub.routes['GET /v1/jobs/j-1/events'] = (_, response) => {
      serveJob('succeeded');
      response.end(sse(newEndedEvent('succeeded')));
    };
    const { code, out, err } = await stub.das(['results', 'j-1']);
    expect({ code, out, err }).toEqual({
      code: 0,
      out: '1\n2\n3\n',
      err: expect.stringContaining('job j-1 is running; waiting'),
    });
  });

  it('comes without the old notes of its running job', async () => {
    serveJob('running');
    const note = (message: string, at: number) => ({ event: 'note', job: 'j-1', at, message });
    stub.routes['GET /v1/jobs/j-1/events'] = (_, response) => {
      serveJob('succeeded');
      response.end(sse(note('an old wait', 1), note('a new wait', 1e14), newEndedEvent('succeeded')));
    };
    expect((await stub.das(['results', 'j-1'])).err.match(/\w+ wait\b/g)).toEqual(['new wait']);
  });

  it.each([
    [{}, '"a.txt"', ': "a.txt"'],
    [{}, '{"$value":{"text":"[1]"}}', ''],
    [{ open: { exclusive: true } }, '{"name":"send","text":"[[1],2]"}', ''],
  ])('names a repeated item without encoded arguments: %j, %s', async (more, input, shown) => {
    serveJob('succeeded', { ...more, repeated: { items: 1, byCause: {}, isUpperBound: false } });
    stub.routes['GET /v1/jobs/j-1/repeats'] = (_, response) =>
      response.end(`{"item":0,"input":${input},"cause":"retry"}\n`);
    expect((await stub.das(['job', 'repeats', 'j-1'])).out).toContain(`item 1 (retry)${shown}\n`);
  });

  it('does not deny the repeats of a retry', async () => {
    serveJob('succeeded', { retryOf: 'j-0' });
    const { out, err } = await stub.das(['job', 'repeats', 'j-1']);
    expect(out).toBe('no item has run twice within job j-1\n');
    expect(err).toContain('this job retries j-0, so the items that failed or were interrupted there run again');
  });

  describe('that has not succeeded', () => {
    const done = '{"item":0,"value":1}\n';
    beforeEach(() => {
      stub.routes['GET /v1/jobs/j-1/results?partial=1'] = (_, response) => response.end(done);
    });

    it.each(['failed', 'cancelled'])('has the items that are done, and then the verdict: %s', async (state) => {
      serveJob(state, { failure });
      const { code, out, err } = await stub.das(['results', 'j-1']);
      expect({ code, out, err }).toEqual({ code: 1, out: done, err: expect.stringContaining(`job j-1 ${state}`) });
    });

    it('is not written to a file, and a note names the flag for that', async () => {
      serveJob('failed', { failure });
      const { code, err } = await stub.das(['results', 'j-1', '--output', 'r']);
      expect({ code, err, entries: readdirSync(stub.cwd) }).toEqual({
        code: 1,
        err: expect.stringContaining('add --partial'),
        entries: ['job.py'],
      });
    });
  });

  it('is compressed if the name of its file ends in .gz', async () => {
    serveJob('succeeded');
    const table = 'a,b\n'.repeat(50_000);
    stub.routes['GET /v1/jobs/j-1/rows?format=csv'] = (_, response) => response.end(table);
    await stub.das(['results', 'j-1', '--output', 'r.csv.gz']);
    expect(gunzipSync(readFileSync(join(stub.cwd, 'r.csv.gz'))).toString()).toBe(table);
  });

  it.each(['r.xls', 'r.xlsx.gz', 'r.csv.zst', 'r.parquet.gz'])(
    'is not written under the name of another format: %s',
    async (name) => {
      for (const command of [
        ['results', 'j-1'],
        ['run', 'job.py', '--range', '0:1'],
      ])
        expect(await stub.das([...command, '--output', name])).toMatchObject({
          code: 2,
          err: expect.stringContaining('.parquet'),
        });
    },
  );

  it('is printed with --follow until the job succeeds', async () => {
    endWhileRead('1\n2\n', 'succeeded');
    expect(await stub.das(['results', 'j-1', '--follow'])).toEqual({ code: 0, out: '1\n2\n', err: '' });
  });

  it('ends with the reason on standard error if a followed job fails', async () => {
    endWhileRead(`1\n${failureLine('ITEM_RAISED')}`, 'failed', { failure });
    const { code, out, err } = await stub.das(['results', 'j-1', '--follow']);
    expect({ code, out }).toEqual({ code: 1, out: '1\n' });
    expect(err).toContain('error: job j-1 failed');
    expect(err).toContain('ValueError: no luck');
  });

  it('leads to exit code 130 and no file if a followed job is cancelled', async () => {
    endWhileRead(`1\n${failureLine('JOB_CANCELLED')}`, 'cancelled');
    const { code, err } = await stub.das(['results', 'j-1', '--follow', '--output', 'r']);
    expect(code).toBe(130);
    expect(readdirSync(stub.cwd)).toEqual(['job.py']);
    expect(err).toContain('job j-1 cancelled');
  });

  it('leads to an error if a followed job restarts', async () => {
    endWhileRead(`1\n${failureLine('JOB_RESTARTED')}`, 'running', { generation: 2 });
    const { code, err } = await stub.das(['results', 'j-1', '--follow']);
    expect({ code, err }).toEqual({ code: 1, err: expect.stringContaining('restarted') });
  });

  it('leads to no file if its lines belong to two generations', async () => {
    endWhileRead('1\n2\n', 'succeeded', { generation: 2 });
    const { code, err } = await stub.das(['results', 'j-1', '--follow', '--output', 'r']);
    expect({ code, err, entries: readdirSync(stub.cwd) }).toEqual({
      code: 1,
      err: expect.stringContaining('restarted'),
      entries: ['job.py'],
    });
  });

  it('is printed completely if its last line looks like a failure', async () => {
    endWhileRead(`1\n${failureLine('X')}`, 'succeeded');
    expect((await stub.das(['results', 'j-1', '--follow'])).out).toBe(`1\n${failureLine('X')}`);
  });

  it('stays available if it cannot be written, and a hint says how to get it', async () => {
    const folder = join(stub.cwd, 'gone');
    mkdirSync(folder);
    stub.routes['GET /v1/jobs/j-1/results'] = (_, response) => {
      rmSync(folder, { recursive: true });
      response.end('1\n');
    };
    const { code, err } = await stub.das(['run', 'job.py', '--range', '0:3', '--output', 'gone/r']);
    expect(code).toBe(1);
    expect(err).toContain('error: gone/r cannot be written');
    expect(err).toContain('  hint: the cluster keeps the result; use `das results j-1 --output FILE`');
  });

  it('is discarded after an interrupt, which does not cancel the ended job', async () => {
    writeFileSync(join(stub.cwd, 'r'), 'old');
    stub.routes['GET /v1/jobs/j-1/results'] = (_, response) => {
      response.write('1\n');
      stub.interrupt?.();
    };
    const { code, err } = await stub.das(['run', 'job.py', '--range', '0:3', '--output', 'r']);
    expect(code).toBe(130);
    expect(readFileSync(join(stub.cwd, 'r'), 'utf8')).toBe('old');
    expect(readdirSync(stub.cwd)).toEqual(['job.py', 'r']);
    expect(err).not.toContain('cancel');
  });

  it('can be interrupted by the default signal handler while it is printed', async () => {
    const listening: boolean[] = [];
    stub.routes['GET /v1/jobs/j-1/results'] = (_, response) => {
      listening.push(stub.interrupt !== undefined);
      response.end('1\n');
    };
    await stub.das(['run', 'job.py', '--range', '0:3']);
    expect(listening).toEqual([false]);
  });

  it('is reported without a number of items if the job has none', async () => {
    const functions = { split: false, map: false, combine: false, reduce: false, gather: false, main: true };
    const main = { functions, items: { total: 0, final: true, committed: 0, failed: 0 } };
    serveJob('succeeded', main);
    stub.routes['GET /v1/jobs/j-1/events'] = (_, response) => response.end(sse(newEndedEvent('succeeded')));
    expect((await stub.das(['run', 'job.py'])).err).toContain('job j-1 succeeded in 1.2 s\n');
    expect((await stub.das(['job', 'j-1'])).out).not.toContain('items');
    const split = { failure: { ...failure, item: 0, part: 'split:0-1' } };
    serveJob('failed', split);
    expect((await stub.das(['job', 'j-1'])).out).toContain('  at: split, on node-2\n');
  });
});

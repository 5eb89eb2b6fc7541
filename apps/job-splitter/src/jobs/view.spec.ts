import { type JobRecord, jobViewSchema, getResultKind } from '@das/contracts';
import { takeContiguousRows } from '@das/store-core';
import { parseJobId, parseNodeId } from '@das/kernel';
import { parseWait, waitMsMax } from './parse-wait.js';
import { toFailure, toJobView } from './view.js';

const functions = { split: false, map: true, combine: false, reduce: false, gather: false, main: false };
const record: JobRecord = {
  spec: {
    job: parseJobId('j-1'),
    name: 'job.py',
    language: 'python',
    filename: 'job.py',
    code: '0'.repeat(64),
    functions,
    input: { kind: 'blocks' },
    params: {},
    options: { timeoutMs: 1, retries: 1, tolerate: 0, priority: 1, buckets: 1 },
    contact: parseNodeId('node-1'),
  },
  state: 'running',
  generation: 1,
  sealed: true,
  items: 7,
  cut: 3,
  createdAt: 1_700_000_000_123,
};

describe('the view of a job', () => {
  it('matches its schema and has the counts', () => {
    const view = toJobView(record, { committed: 3, failed: 1, open: 2 });
    expect(jobViewSchema.parse(view)).toEqual(view);
    expect(view).toMatchObject({
      items: { total: 7, final: true, committed: 3, failed: 1 },
      openParts: 2,
      createdAt: '2023-11-14T22:13:20.123Z',
    });
    expect(view).not.toHaveProperty('wallMs');
  });

  it('has the end, the duration and the failure', () => {
    const failure = { code: 'SCRIPT_ERROR', message: 'boom' };
    const view = toJobView({ ...record, state: 'failed', finishedAt: record.createdAt + 1_500, failure }, undefined);
    expect(view).toMatchObject({ wallMs: 1_500, finishedAt: '2023-11-14T22:13:21.623Z', failure });
  });

  it('has the nodes that ran the job, and the sandbox modes if some were weaker than bwrap', () => {
    const spec = { ...record.spec, options: { ...record.spec.options, venv: '/srv/green' } };
    const view = toJobView({ ...record, spec, sandboxes: ['landlock', 'none'] }, undefined);
    expect(jobViewSchema.parse(view)).toMatchObject({ venv: '/srv/green', sandboxes: ['landlock', 'none'] });
    const plain = toJobView(record, undefined);
    expect('venv' in plain).toBe(false);
    expect('sandboxes' in plain).toBe(false);
  });

  it('reports all items as committed if a succeeded job has no counts', () => {
    expect(toJobView({ ...record, state: 'succeeded' }, undefined).items.committed).toBe(7);
    const { items } = toJobView({ ...record, state: 'succeeded', rejected: 2 }, undefined);
    expect(items).toMatchObject({ committed: 5, failed: 2 });
  });

  it('has a reason for a cancelled job as well', () => {
    expect(toFailure({ ...record, state: 'cancelled' }).code).toBe('JOB_CANCELLED');
  });
});

describe('the parameter wait', () => {
  it.each([
    ['30s', 30_000],
    ['500ms', 500],
    ['1.5m', 90_000],
    ['2', 2_000],
    ['300s', waitMsMax],
  ])('%s', (text, ms) => expect(parseWait(text)).toBe(ms));

  it.each(['', '-1s', '301s', '5h', 'soon', '1e9'])('rejects %j', (text) =>
    expect(() => parseWait(text)).toThrow('is not a valid duration'),
  );
});

describe('rows of a result', () => {
  it('come from the last step', () => {
    expect(getResultKind(functions)).toBe('map');
    expect(getResultKind({ ...functions, reduce: true })).toBe('gather');
    expect(getResultKind({ ...functions, gather: true })).toBe('gather');
    expect(getResultKind({ ...functions, map: false, main: true })).toBe('main');
  });

  const row = (from: number, to: number, seq = 0) => ({
    kind: 'map' as const,
    bucket: 0,
    from,
    to,
    seq,
    bytes: 10,
    failed: false,
  });
  const nothing = { last: undefined, reach: 0 };
  it('stop before a gap, even if the store returned later rows', () => {
    const rows = [row(0, 4), row(4, 5), row(4, 5, 1), row(6, 9)];
    expect(takeContiguousRows(rows, nothing, true)).toEqual({ bytes: 30, last: { from: 4, seq: 1 }, reach: 5 });
    const known = { last: { from: 4, seq: 1 }, reach: 5 };
    expect(takeContiguousRows([row(6, 9)], known, true)).toEqual({ bytes: 0, ...known });
  });

  it('have no gaps if a step produced them', () => {
    expect(takeContiguousRows([row(0, 1), row(0, 1, 1)], nothing, false)).toEqual({
      bytes: 20,
      last: { from: 0, seq: 1 },
      reach: 1,
    });
  });
});

import type { StoredRow } from '@das/contracts';
import type { JobId } from '@das/kernel';
import { toJobChanges } from './job-changes.js';
import { type RowContext, toRow } from './job-row.js';
import { ProgressRates } from './progress-rates.js';
import { shareResult } from '../../shared/shared-result.js';

const stored = (change: Partial<StoredRow> = {}): StoredRow => ({
  job: 'j' as JobId,
  name: 'score',
  state: 'running',
  sealed: true,
  items: 1_000,
  committed: 250,
  failed: 0,
  createdAt: 0,
  ...change,
});
const context = (change: Partial<RowContext> = {}): RowContext => ({
  slots: 2,
  rate: undefined,
  leftMs: undefined,
  now: 10_000,
  freeSlots: 0,
  ...change,
});
const failure = { code: 'ITEM_FAILED', message: 'ValueError: bad luck\nmore', item: 1_124 };

describe('toRow', () => {
  it('shows an idle open job as running, without a total', () => {
    const row = toRow(stored({ sealed: false, items: 250 }), context({ slots: 0 }));
    expect({ state: row.state, summary: row.summary, items: row.items }).toEqual({
      state: 'running',
      summary: 'Open for more items',
      items: undefined,
    });
  });

  it('derives no speed and no estimate from the time since the submission, which includes waiting', () => {
    const { rate, leftMs, summary } = toRow(stored(), context());
    expect({ rate, leftMs, summary }).toEqual({ summary: '250 done so far' });
  });

  it.each<[string, Partial<StoredRow>, Partial<RowContext>]>([
    ['25 items/s, 30 s left', {}, { rate: 25, leftMs: 30_000 }],
    ['25 items/s, 30 s left, 1 item failed', { failed: 1 }, { rate: 25, leftMs: 30_000 }],
    ['0.067 items/s', {}, { rate: 1 / 15 }],
    ['1 item/s', {}, { rate: 1.01 }],
    ['250 done so far', {}, { rate: 0 }],
    ['The first items run', { committed: 0 }, {}],
    ['All items are done. The last steps combine the results', { state: 'gathering' }, {}],
    ['All slots are busy', {}, { slots: 0 }],
    ['Its next items start soon', {}, { slots: 0, freeSlots: 1 }],
    ['Its input is being uploaded', { state: 'submitted' }, { slots: 0 }],
    ['ValueError: bad luck, item 1,125 and 2 more', { state: 'failed', failed: 3, failure }, {}],
    ['The job failed', { state: 'failed' }, {}],
    ['Cancelled by its owner', { state: 'cancelled', failure: { code: 'x', message: 'cancelled by its owner' } }, {}],
    ['512 bytes of results', { state: 'succeeded', result: { bytes: 512, complete: true } }, {}],
    [
      'more than 2 KiB of results, 4 failed',
      { state: 'succeeded', failed: 4, result: { bytes: 2_048, complete: false } },
      {},
    ],
  ])('summarizes: %s', (summary, job, more) => {
    expect(toRow(stored({ createdAt: 0, ...job }), context(more)).summary).toBe(summary);
  });
});

describe('toJobChanges', () => {
  it('reports the end of a job, or its submission while it runs', () => {
    const rows = [
      toRow(stored({ createdAt: 5 }), context()),
      toRow(stored({ createdAt: 5, state: 'succeeded', finishedAt: 9 }), context()),
      toRow(stored({ createdAt: 5, state: 'failed', finishedAt: 9, sealed: false }), context()),
    ];
    expect(toJobChanges(rows)).toEqual([
      { at: 5, kind: 'note', what: 'score submitted', more: '1,000 items', job: rows[0]?.id },
      { at: 9, kind: 'good', what: 'score succeeded', more: '1,000 items', job: rows[1]?.id },
      { at: 9, kind: 'bad', what: 'score failed', more: 'The job failed', job: rows[2]?.id },
    ]);
  });
});

describe('ProgressRates', () => {
  it('leaves out the time before the first result', () => {
    const rates = new ProgressRates();
    for (const [second, done] of [0, 0, 0, 0, 1, 11, 21, 31].entries())
      rates.record([{ id: 'a', done }], second * 1_000);
    expect(rates.getRate('a')).toBe(10);
  });

  it('measures the speed over the last 15 s, and forgets jobs that do not run', () => {
    const rates = new ProgressRates();
    rates.record([{ id: 'a', done: 0 }], 0);
    rates.record([{ id: 'a', done: 100 }], 1_000);
    expect(rates.getRate('a')).toBeUndefined();
    rates.record([{ id: 'a', done: 1_000 }], 10_000);
    expect(rates.getRate('a')).toBe(100);
    rates.record([{ id: 'a', done: 1_000 }], 60_000);
    rates.record([{ id: 'a', done: 1_000 }], 64_000);
    expect(rates.getRate('a')).toBe(0);
    rates.record([], 65_000);
    expect(rates.getRate('a')).toBeUndefined();
  });
});

describe('shareResult', () => {
  it('loads once for all callers during the given time', async () => {
    let now = 0;
    let loads = 0;
    const read = shareResult(
      { monotonic: () => now as never },
      () => 1_000,
      () => Promise.resolve((loads += 1)),
    );
    expect(await Promise.all([read(), read()])).toEqual([1, 1]);
    now = 1_000;
    expect(await read()).toBe(2);
  });
});

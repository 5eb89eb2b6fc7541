import { EarlierResultsService, type NewJob, inlineBlocks } from '@das/app-job-splitter/extension';
import {
  type JobSpec,
  type Ranges,
  createOutdatedFailure,
  formatRanges,
  getJob,
  keepResults,
  readItems,
} from '@das/contracts';
import { SeriesPlannerService } from './series-planner.service.js';

interface Stored {
  /** `+` marks an item that has succeeded, and `-` marks an item that has failed. An item with commas is a group. */
  readonly items: string;
  readonly state?: string;
  readonly failure?: object;
  readonly values?: object;
  readonly entry?: object;
  readonly spec?: object;
  readonly finished?: string;
}

const toSpec = (job: string, values: object = {}, more: object = {}) =>
  ({
    job,
    functions: { map: true },
    input: { kind: 'blocks' },
    options: {},
    command: { words: [], perItem: true, results: 'text', values },
    ...more,
  }) as unknown as JobSpec;
const toTexts = ({ items, values }: Stored): string[] =>
  items
    .split(' ')
    .map((word) => word.replace(/[+-]/, ''))
    .map((word) => JSON.stringify(values && 'perLine' in values ? word.split(',') : word));

async function* iterate<T>(...pages: T[]): AsyncGenerator<T> {
  yield* pages;
}

/** Submits a job after the earlier ones, newest first. A missing one was deleted. Returns the items that run, and what is kept. */
async function submit(own: Stored, earlier: (Stored | undefined)[], { codeText = '', spec = {}, series = {} } = {}) {
  const texts = new Map(earlier.map((job, at) => [`j-${at}`, job ? toTexts(job) : []]));
  const kept = new Map<number, string>();
  const notes: string[] = [];
  const find = (id: string) => earlier[Number(id.slice(2))];
  const ask = async (
    operation: unknown,
    { job, rows = [], inDoubt }: { job: string; inDoubt?: Ranges; rows?: { from: number; to: number }[] },
    raw = '',
  ) => {
    const stored = find(job);
    const items = texts.get(job)?.length;
    const record = stored && {
      spec: toSpec(job, stored.values, stored.spec),
      state: stored.state ?? 'cancelled',
      failure: stored.failure,
      items,
      createdAt: 0,
    };
    if (operation === getJob)
      return { body: { job: record, counts: { committed: Number(/[+-]/.test(stored?.items ?? '')), failed: 0 } } };
    if (operation === readItems) return { body: { to: items }, raw: Buffer.from(`${texts.get(job)!.join('\n')}\n`) };
    if (inDoubt !== undefined) notes.push(`in doubt: ${formatRanges(inDoubt)}`);
    const lines = operation === keepResults ? String(raw).split('\n') : [];
    for (const { from, to } of rows) for (let item = from; item < to; item++) kept.set(item, lines.shift()!);
    return { body: {} };
  };
  const store = { ask, readJob: async () => ({}), retry: (_: number, send: () => unknown) => send() } as never;
  const readAll = ({ spec: { job } }: { spec: JobSpec }, withFailed: boolean) =>
    iterate(
      find(job)!
        .items.split(' ')
        .flatMap((word, item) => {
          if (word.endsWith('-'))
            return withFailed ? { item, result: '{"output":{"exitCode":3}}', isFailure: true } : [];
          return word.endsWith('+') ? { item, result: `"${job} ${word}"` } : [];
        }),
    );
  const objects = {
    open: () => ({
      get: async (job: string) => ({ job, bytes: 1 }),
      read: ({ job }: { job: string }) => iterate(Buffer.from(find(job)!.finished!)),
    }),
  };
  const events = { append: async ({ message }: { message: string }) => notes.push(message) };
  const planner = new SeriesPlannerService(
    { now: () => 60_000 } as never,
    events as never,
    store,
    { readAll } as never,
    new EarlierResultsService(store),
    objects as never,
  );
  const jobs = earlier.map((job, at) => ({
    job: `j-${at}`,
    ...job?.entry,
    ...(job?.finished && { finished: `j-${at}` }),
  }));
  const job: NewJob = { spec: toSpec('j-new', own.values, { options: { resume: true }, ...spec }), codeText };
  const submission = {
    job,
    blocks: inlineBlocks(toTexts(own)),
    series: { jobs, ...series },
    caller: { user: 'admin', scopes: ['admin'] },
  };
  const record = await planner.submit(submission as never, async (planned, blocks) => {
    const lines = [...(blocks as ReturnType<typeof inlineBlocks>)]
      .flat()
      .map(({ bytes }) => Buffer.from(bytes).toString());
    texts.set('j-new', lines.join('').split('\n').slice(0, -1));
    await planned.prepare?.(texts.get('j-new')!.length);
    return { spec: planned.spec } as never;
  });
  const runs = texts.get('j-new')!.flatMap((text, item) => (kept.has(item) ? [] : String(JSON.parse(text))));
  return {
    runs: runs.join(' '),
    kept: [...kept].sort(([one], [other]) => one - other).map(([, line]) => line),
    notes: [...(record.spec.notes ?? []), ...notes],
  };
}

const retryOf = (of: string) => ({ spec: { options: {}, retry: { of, items: 'failed' } } });
const grouped = { perLine: 1 };

it('keeps the newest result of each item, and says from when they are', async () =>
  expect(await submit({ items: 'a b c d' }, [{ items: 'b c+' }, { items: 'a+ b+ c+' }])).toEqual({
    runs: 'b d',
    kept: ['"j-1 a+"', '"j-0 c+"'],
    notes: [expect.stringMatching(/^resumed 2 of 4 items from 2 jobs, the oldest started 1 min/)],
  }));

it('keeps no result of a later job for the items of a `split`', async () => {
  const spec = { options: {}, retry: { of: 'j-1', items: 'failed', isSplit: true } };
  expect((await submit({ items: 'a b' }, [{ items: 'a+ b+' }, { items: 'a b' }], { spec })).kept).toEqual([]);
});

it('takes results from the journals, and names the interrupted items by their new numbers', async () => {
  const entry = { interrupted: [{ item: 2, text: 'c' }], uncertain: [{ from: 0, to: 9 }] };
  const { runs, notes } = await submit({ items: 'b c d' }, [
    { items: 'a+ b c d', entry, finished: '{"item":1,"value":1}\n' },
  ]);
  expect({ runs, notes: notes.slice(1) }).toEqual({
    runs: 'c d',
    notes: ['item 2 was interrupted and runs again: c', expect.stringMatching(/^items 2-3 may have run/)],
  });
});

describe('after an interruption', () => {
  const first = (count: number) => [{ from: 0, to: count }];

  it.each([{}, retryOf('j-0')])(
    'keeps no unflushed result, and names only the items that run again: %j',
    async (how) => {
      const earlier = { items: 'a+ b+ c+', entry: { unflushed: first(2), inDoubt: first(1) } };
      const { kept, notes } = await submit({ items: 'a b c' }, [earlier], how);
      expect(kept).toEqual(['"j-0 c+"']);
      expect(notes.slice(-2)).toEqual(['in doubt: 1', expect.stringMatching(/^items 2 count as interrupted/)]);
    },
  );

  it.each([{}, retryOf('j-0'), { series: { keepsFailed: true } }])(
    'passes a doubt on, unless the item has succeeded: %j',
    async (how) => {
      const { notes } = await submit({ items: 'a b c' }, [{ items: 'a- b+ c', spec: { inDoubt: first(3) } }], how);
      expect(notes).toContain('in doubt: 1, 3');
    },
  );

  it('runs the items in doubt that the person has accepted', async () => {
    const earlier = { items: 'a- b- c-', spec: { inDoubt: first(3) }, entry: { acceptedDoubts: first(2) } };
    const { notes } = await submit({ items: 'a b c' }, [earlier], retryOf('j-0'));
    expect(notes).toContain('in doubt: 3');
  });

  it('forgets a doubt if a newer job has run the item', async () => {
    const { notes } = await submit({ items: 'b a' }, [
      { items: 'a-' },
      { items: 'a- b-', spec: { inDoubt: first(2) } },
    ]);
    expect(notes).toContain('in doubt: 1');
  });

  it('gives the lines in doubt their own group', async () => {
    const earlier = { items: 'a,b c-', values: grouped, entry: { inDoubt: first(1) } };
    const { runs, notes } = await submit({ items: 'x,a b,c', values: grouped }, [earlier]);
    expect(runs).toBe('x a,b c');
    expect(notes.at(-1)).toBe('in doubt: 2');
  });
});

it('lets a later job decide the items of a retry', async () =>
  expect((await submit({ items: 'a b c' }, [{ items: 'b+' }, { items: 'a+ b c' }], retryOf('j-1'))).runs).toBe('c'));

it('copies nothing for a retry of the newest job, and for a job without results to keep', async () => {
  expect((await submit({ items: 'a b' }, [{ items: 'a+ b' }, { items: 'b+' }], retryOf('j-0'))).kept).toEqual([]);
  expect((await submit({ items: 'a' }, [])).notes).toEqual([
    expect.stringMatching(/^all items run, because no earlier job/),
  ]);
});

it('runs only the lines of a group that are not done, and keeps the output of whole groups', async () => {
  const { runs, kept } = await submit({ items: 'x,a b,c d,e', values: grouped }, [
    { items: 'a,b+ y,c+ d', values: grouped },
  ]);
  expect({ runs, kept }).toEqual({ runs: 'x d,e', kept: ['"j-0 a,b+"', '{"stdout":"","stderr":"","skipped":true}'] });
});

it('skips failed items and logged numbers only as a job log asks', async () => {
  const logged = { succeeded: [{ from: 0, to: 1 }], ended: [{ from: 0, to: 2 }] };
  const cases = [{}, { keepsFailed: true }, { logged }, { logged, keepsFailed: true }];
  const found = await Promise.all(cases.map((series) => submit({ items: 'a b c' }, [{ items: 'c- b+' }], { series })));
  expect(found.map(({ runs }) => runs)).toEqual(['a c', 'a', 'b c', 'c']);
  expect(found[1]!.kept[1]).toBe('{"stdout":"","stderr":"","exitCode":3,"skipped":true}');
});

it('refuses only the results that it would keep from a job with another environment', async () => {
  const other = { items: 'a+ b+', entry: { difference: 'LR has changed' } };
  expect((await submit({ items: 'a c' }, [{ items: 'a+' }, other])).runs).toBe('c');
  await expect(submit({ items: 'b' }, [{ items: 'a+' }, other])).rejects.toThrow(/j-1 .* LR has changed/);
});

it('runs an item whose line was removed from the job log', async () => {
  const finished = [1, 2].map((slot, item) => `${JSON.stringify({ item, value: { startedAt: 5, runMs: 7, slot } })}\n`);
  // The second job only holds the object with the removed runs.
  const earlier = [
    { items: 'a b', finished: finished.join('') },
    { items: 'x', finished: '5 7 2\n' },
  ];
  expect((await submit({ items: 'b a' }, earlier, { series: { removedRuns: 'j-1' } })).runs).toBe('b');
});

it('runs beside an open job that has other items, or has finished the shared ones', async () => {
  const open = { items: 'a+ b', state: 'running' };
  expect((await submit({ items: 'c' }, [open], { spec: { options: {} } })).runs).toBe('c');
  expect((await submit({ items: 'a c' }, [open])).runs).toBe('c');
});

it.each([
  ['an unfinished item of an open job', [{ items: 'a', state: 'running' }], {}, /has not ended/],
  [
    'an item of a job that has just run',
    [{ items: 'a+', entry: { isOpen: true } }],
    { spec: { options: {} } },
    /when you started/,
  ],
  ['a deleted newest job', [undefined, { items: 'a+' }], {}, /was deleted/],
  ['an item that has moved, with {#}', [{ items: 'b+ a' }], { codeText: 'cp {} {#}' }, /no longer in its place/],
  ['a journal that is no JSON', [{ items: 'a', finished: '{"item":0,"value":x}\n' }], {}, /not valid/],
])('refuses %s', (_, earlier, more, message) =>
  expect(submit({ items: 'a b' }, earlier, more)).rejects.toThrow(message),
);

describe('a job that a restore has ended', () => {
  const outdated = { state: 'failed', failure: createOutdatedFailure('j-0') };

  it.each(['a+ b', 'a b'])('lets no item without a result run: %s', (items) =>
    expect(submit({ items: 'a b' }, [{ ...outdated, items }])).rejects.toMatchObject({ code: 'JOB_OUTDATED' }),
  );

  it('is no obstacle when a newer job has decided these items', async () => {
    expect((await submit({ items: 'a b c' }, [{ items: 'b+' }, { ...outdated, items: 'a+ b' }])).runs).toBe('c');
  });
});

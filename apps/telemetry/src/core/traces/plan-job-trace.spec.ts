import { type JobRecord, type ListedPart, formatPartId, benignEndReasons } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import type { Attempt } from './attempt-span.js';
import { PartSelection, tracedPartsMax } from './part-selection.js';
import { type SpanIds, planJobTrace } from './plan-job-trace.js';

const job = {
  spec: { job: 'j-1', name: 'x.py', contact: 'c' },
  state: 'succeeded',
  items: 9,
  createdAt: 1_000,
  finishedAt: 9_000,
} as unknown as JobRecord;
const ids: SpanIds = { job: 'job', toAttemptId: ({ part, attempt }) => `${part}/${attempt}` };
const unmeasured: Attempt = {
  attempt: 1,
  node: parseNodeId('a'),
  term: 1,
  state: 'committed',
  startedAt: 2_000,
  endedAt: 3_000,
};
const attempt = { ...unmeasured, phases: [100, 50, 150, 600] };
const failure = { code: 'ITEM_FAILED', message: 'bad', item: 3, traceback: 'line 2' };

function part(from: number, change: Partial<ListedPart> = {}): ListedPart {
  const { kind = 'map', to = from + 1, tries = 0 } = change;
  return {
    part: formatPartId(kind, from, to, tries),
    kind,
    from,
    to,
    tries,
    state: 'committed',
    attempts: [attempt],
    ...change,
  };
}
function plan(parts: readonly ListedPart[], isSampled = (_: ListedPart) => false, record = job) {
  const selection = new PartSelection(isSampled);
  for (let first = 0; first < parts.length; first += 700) selection.add(parts.slice(first, first + 700));
  return planJobTrace(record, { parts: selection.list(), total: selection.total }, ids);
}

describe('the trace of a job', () => {
  it('names the job and its attempts, in the order of their start', () => {
    const late = part(0, { tries: 1, attempts: [{ ...attempt, startedAt: 2_500 }] });
    const root = plan([late, part(1), part(0, { kind: 'gather' })]);
    expect(root).toMatchObject({ name: 'job x.py', node: 'c', start: 1_000, end: 9_000, error: undefined });
    expect(root.children.map(({ name }) => name)).toEqual(['map item 2 on a', 'gather on a', 'map item 1 on a, try 2']);
  });

  it('marks a job that did not succeed', () => {
    expect(plan([], undefined, { ...job, state: 'cancelled' }).error).toBe('cancelled');
    expect(plan([], undefined, { ...job, state: 'failed', failure }).error).toBe('bad');
  });

  it('divides an attempt into four phases, and the commit takes the rest of the time', () => {
    expect(plan([part(0)]).children[0]?.children).toMatchObject([
      { name: 'queued', start: 2_000, end: 2_100 },
      { name: 'prepare', start: 2_100, end: 2_300 },
      { name: 'run', start: 2_300, end: 2_900, service: 'executor', node: 'a' },
      { name: 'commit', start: 2_900, end: 3_000, service: 'results-store' },
    ]);
  });

  it('keeps every span within its parent', () => {
    const root = plan([
      part(0, { attempts: [{ ...attempt, startedAt: 900, endedAt: 9_500, phases: [0, 0, 0, 9_000] }] }),
    ]);
    expect(root).toMatchObject({ start: 900, end: 9_500, children: [{ children: [{ name: 'run', end: 9_500 }] }] });
  });

  it('shows a divided part once, with its failures, and links the attempts that repeat it', () => {
    const lost: Attempt = { ...unmeasured, state: 'ended', reason: 'its node was lost' };
    const { children } = plan([
      part(0, { to: 9, failures: [] }),
      part(1, { to: 3, attempts: [{ ...unmeasured, attempt: 2 }] }),
      part(1, { to: 5, attempts: [lost, { ...attempt, attempt: 2 }], failures: [failure] }),
      part(3, { tries: 1, state: 'failed', failure }),
    ]);
    const exceptions = [{ 'exception.message': 'bad', 'exception.stacktrace': 'line 2', 'das.item': 4 }];
    expect(children).toMatchObject([
      { id: 'map:0-9/1', error: undefined },
      { id: 'map:1-5/1', error: 'its node was lost', exceptions: [], link: undefined },
      { id: 'map:1-5/2', error: 'bad', exceptions, link: { spanId: 'map:1-5/1' } },
      { id: 'map:3-4~1/1', error: 'bad', exceptions, link: { spanId: 'map:1-5/2' } },
    ]);
  });

  it('shows one attempt with the first ID if a recall came before the end of the first item', () => {
    const divided = part(0, { to: 5, failures: [], attempts: [{ ...unmeasured, endedAt: 2_000 }] });
    expect(plan([part(0), divided]).children).toMatchObject([{ id: 'map:0-5/1', name: 'map item 1 on a', end: 3_000 }]);
    expect(plan([divided]).children).toMatchObject([{ id: 'map:0-5/1', end: 2_001 }]);
  });

  it('does not mark an attempt as an error if a speculative attempt was faster', () => {
    const outrun: Attempt = { ...unmeasured, state: 'ended', reason: benignEndReasons.outrun };
    const { children } = plan([part(0, { attempts: [outrun, { ...attempt, attempt: 2 }] })]);
    expect(children).toMatchObject([{ error: undefined }, { link: { spanId: 'map:0-1/1' } }]);
  });

  it('counts items from 1, and includes the last one of a range', () => {
    expect(plan([part(3, { to: 6 })]).children).toMatchObject([
      { name: 'map items 4-6 on a', attributes: { 'das.part': 'map:3-6', 'das.items.first': 4, 'das.items.last': 6 } },
    ]);
  });

  it('names the last part that was read, if the job has further parts', () => {
    const { attributes } = planJobTrace(job, { parts: [], total: 0, unreadAfter: 'map:0-1' }, ids);
    expect(attributes?.['das.parts.unread_after']).toBe('map:0-1');
  });
});

describe('the parts in a trace', () => {
  const createParts = (count: number, change?: Partial<ListedPart>) =>
    Array.from({ length: count }, (_, from) => part(from, change));
  const listIds = (...given: Parameters<typeof plan>) =>
    plan(...given).children.map(({ attributes }) => attributes?.['das.part']);
  const many = createParts(5_000);

  it('are all parts up to the limit', () => {
    const { children, attributes } = plan(createParts(tracedPartsMax));
    expect(children).toHaveLength(tracedPartsMax);
    expect(attributes).toMatchObject({ 'das.parts.total': tracedPartsMax, 'das.parts.omitted': 0 });
  });

  it('never exceed the limit, and the span of the job counts the omitted ones', () => {
    const { children, attributes } = plan(createParts(tracedPartsMax + 1), () => true);
    expect(children).toHaveLength(tracedPartsMax);
    expect(attributes).toMatchObject({ 'das.parts.total': tracedPartsMax + 1, 'das.parts.omitted': 1 });
  });

  it('include the slowest part, even if the others have waited longer for a slot', () => {
    const waiting = createParts(5_000, { attempts: [{ ...attempt, endedAt: 8_000, phases: [5_900, 0, 0, 100] }] });
    expect(listIds(waiting.with(4_321, part(4_321)), () => true)).toContain('map:4321-4322');
  });

  it('include the last part to finish, even if it was fast', () => {
    const last = part(4_321, { attempts: [{ ...attempt, startedAt: 8_000, endedAt: 8_200 }] });
    expect(listIds(many.with(4_321, last), () => true)).toContain('map:4321-4322');
  });

  it('include failures, even after thousands of parts that were only repeated', () => {
    const failed = [part(5_000, { state: 'failed', failure }), part(5_001, { failures: [failure] })];
    const shown = listIds([...createParts(5_000, { tries: 1 }), ...failed], () => true);
    expect(shown).toEqual(expect.arrayContaining(['map:5000-5001', 'map:5001-5002']));
  });

  it('include a part with a lost attempt', () => {
    const lost = part(4_321, { attempts: [{ ...unmeasured, state: 'ended' }, attempt] });
    expect(listIds(many.with(4_321, lost))).toContain('map:4321-4322');
  });

  it('include the sample, and no other ordinary part', () => {
    const shown = listIds(many, ({ from }) => from === 4_321);
    expect(shown).toContain('map:4321-4322');
    expect(shown).not.toContain('map:4322-4323');
  });
});

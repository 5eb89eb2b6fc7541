import { type JobRecord, type ListedPart, formatPartId, spareReasons } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import type { Attempt } from './attempt-span.js';
import { JobTracePlan, type SpanIds } from './plan-job-trace.js';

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
function plan(parts: readonly ListedPart[], isSelected = true, record = job) {
  const planned = new JobTracePlan(() => isSelected);
  planned.add(parts);
  return planned.finish(record, ids);
}

describe('JobTracePlan', () => {
  it('names the job and its attempts, in the order of their start', () => {
    const late = part(0, { tries: 1, attempts: [{ ...attempt, startedAt: 2_500 }] });
    const root = plan([late, part(1), part(0, { kind: 'gather' })]);
    expect(root).toMatchObject({ name: 'job x.py', node: 'c', start: 1_000, end: 9_000, error: undefined });
    expect(root.children.map(({ name }) => name)).toEqual(['map 1-2 on a', 'gather on a', 'map 0-1 on a, try 2']);
  });

  it('marks a job that did not succeed', () => {
    expect(plan([], true, { ...job, state: 'cancelled' }).error).toBe('cancelled');
    expect(plan([], true, { ...job, state: 'failed', failure }).error).toBe('bad');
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
    const exceptions = [{ 'exception.message': 'bad', 'exception.stacktrace': 'line 2', 'das.item': 3 }];
    expect(children).toMatchObject([
      { id: 'map:0-9/1', error: undefined },
      { id: 'map:1-5/1', error: 'its node was lost', exceptions: [], link: undefined },
      { id: 'map:1-5/2', error: 'bad', exceptions, link: { spanId: 'map:1-5/1' } },
      { id: 'map:3-4~1/1', error: 'bad', exceptions, link: { spanId: 'map:1-5/2' } },
    ]);
  });

  it('shows one attempt with the first ID if a recall came before the end of the first item', () => {
    const divided = part(0, { to: 5, failures: [], attempts: [{ ...unmeasured, endedAt: 2_000 }] });
    expect(plan([part(0), divided]).children).toMatchObject([{ id: 'map:0-5/1', name: 'map 0-1 on a', end: 3_000 }]);
    expect(plan([divided]).children).toMatchObject([{ id: 'map:0-5/1', end: 2_001 }]);
  });

  it('does not mark an attempt as an error if a speculative attempt was faster', () => {
    const outrun: Attempt = { ...unmeasured, state: 'ended', reason: spareReasons.outrun };
    const { children } = plan([part(0, { attempts: [outrun, { ...attempt, attempt: 2 }] })]);
    expect(children).toMatchObject([{ error: undefined }, { link: { spanId: 'map:0-1/1' } }]);
  });

  it('keeps steps and failures of a large job, and counts the omitted parts', () => {
    const failed = [part(7, { state: 'failed', failure }), part(8, { failures: [failure] })];
    const many = Array.from({ length: 5_000 }, (_, i) => part(i + 10, { tries: 1 }));
    const { children, attributes } = plan([part(1), ...failed, part(0, { kind: 'gather' }), ...many], false);
    expect(children).toHaveLength(501);
    expect(children.filter(({ error }) => error === 'bad')).toHaveLength(2);
    expect(children.filter(({ name }) => name === 'gather on a')).toHaveLength(1);
    expect(attributes?.['das.parts.omitted']).toBe(4_503);
  });
});

import type { ClusterEvent } from '@das/contracts';
import { describeJobs, describeReturn, describeCluster } from './cluster/headline.js';
import { findRuns, placeLabel, stackJobs } from './cluster/stack.js';
import { formatAge, formatEstimate, formatHour, formatPercent } from './format.js';
import { describeFailures } from './jobs/describe-failures.js';
import { addChange, groupChanges, mergeCluster } from './live/merge.js';
import { parseRoute } from './route.js';

const node = (name: string, state = 'alive') => ({ name, state }) as ClusterEvent['nodes'][number];
const cluster = (change: object = {}): ClusterEvent =>
  ({
    now: 1,
    leader: 'a',
    slots: { all: 8, busy: 8 },
    jobs: { running: 3, waiting: 2 },
    nodes: [node('a'), node('b')],
    alerts: [],
    ...change,
  }) as unknown as ClusterEvent;

describe('headline', () => {
  it('names a problem first, and otherwise the use of the slots', () => {
    expect(describeCluster(cluster())).toBe('2 nodes, all 8 slots busy');
    expect(describeCluster(cluster({ slots: { all: 8, busy: 0 } }))).toBe('2 nodes, all 8 slots free');
    expect(describeCluster(cluster({ slots: { all: 8, busy: 3 }, nodes: [node('a'), node('b', 'left')] }))).toBe(
      '1 node, 3 of 8 slots busy',
    );
    expect(describeCluster(cluster({ leader: undefined }))).toMatch(/no leader/);
    expect(describeCluster(cluster({ alerts: [{ text: 'old', until: 1 }, { text: 'node-4 does not respond' }] }))).toBe(
      'node-4 does not respond',
    );
  });

  it('names a lost node before its alert begins', () => {
    const nodes = [node('a'), node('b', 'dead')];
    const full = { code: 'DISK_FULL', text: 'the disk of a is nearly full' };
    expect(describeCluster(cluster({ nodes, alerts: [full] }))).toBe('b does not respond');
    const lost = { code: 'NODE_UNAVAILABLE', text: 'b does not respond; its 2 parts move to other nodes' };
    expect(describeCluster(cluster({ nodes, alerts: [full, lost] }))).toBe(lost.text);
  });

  it('counts the jobs', () => {
    expect(describeJobs({ running: 3, waiting: 2 })).toBe('3 jobs run, 2 wait.');
    expect(describeJobs({ running: 0, waiting: 1 })).toBe('No job runs, 1 waits.');
    expect(describeJobs({ running: 1, waiting: 0 })).toBe('1 job runs.');
    expect(describeJobs({ running: 0, waiting: 0 })).toBe('No job runs or waits.');
  });

  it('names the node that became available again last, for 10 minutes', () => {
    const alerts = ['a', 'b', 'gone'].map((name, i) => ({ code: 'NODE_UNAVAILABLE', node: name, until: 1_000 * i }));
    const describe = (now: number): string => describeReturn(cluster({ alerts }), now);
    expect(describe(25_000)).toBe('b has been back for 24 s.');
    expect(describe(602_000)).toBe('');
  });
});

describe('slots by job', () => {
  const job = (id: string, slots: number[]) => ({ id: id as never, name: id, slots });
  it('puts older jobs below newer ones, and leaves out empty areas', () => {
    const bands = stackJobs({ jobs: [job('new', [0, 0, 3]), job('old', [2, 2, 1])], other: [0, 0, 0] });
    expect(bands.map(({ name, colour, upper }) => [name, colour, upper])).toEqual([
      ['old', 1, [2, 2, 1]],
      ['new', 0, [2, 2, 4]],
    ]);
  });

  it('finds the visible ranges of a band and the best place for its label', () => {
    const band = { name: 'a', colour: 0, lower: [0, 0, 0, 0, 0, 0, 0, 0], upper: [1, 1, 0, 0, 0, 4, 4, 4] };
    expect(findRuns(band)).toEqual([
      [0, 2],
      [5, 8],
    ]);
    expect(placeLabel(band, 2, 2)).toMatchObject({ x: 7, y: 2 });
    expect(placeLabel(band, 4, 1)).toBeUndefined();
  });

  it('puts no label below a sloping edge, where it would cover the area of another job', () => {
    expect(placeLabel({ name: 'a', colour: 0, lower: [0, 0, 0, 0], upper: [0, 4, 4, 0] }, 2, 2)).toBeUndefined();
  });
});

describe('live data', () => {
  it('keeps the nodes that an event does not contain, and removes those that are gone', () => {
    const merged = mergeCluster(cluster(), cluster({ nodes: [node('b', 'dead'), node('c')], gone: ['a'] }));
    expect(merged.nodes.map(({ name, state }) => `${name} ${state}`)).toEqual(['b dead', 'c alive']);
  });

  it('adds each change once, and combines equal ones', () => {
    const change = (at: number, what: string) => ({ at, what, kind: 'note', more: '' }) as const;
    const all = [change(1, 'a'), change(3, 'b'), change(2, 'b'), change(3, 'b')];
    const changes = all.reduce(addChange, [] as readonly ReturnType<typeof change>[] as never);
    expect(groupChanges(changes).map(({ at, what, count }) => [at, what, count])).toEqual([
      [3, 'b', 2],
      [1, 'a', 1],
    ]);
  });
});

describe('the failures of the last week', () => {
  const at = Date.parse('2026-01-07T11:00:00Z');
  const describeHours = (...failed: number[]) =>
    describeFailures({ hours: failed.map((count, i) => ({ at: at + i * 3_600_000, failed: count })) as never });

  it('include the number of jobs from the worst hour, if they are a large share', () => {
    expect(describeHours(0, 0)).toBe('No job of the last week failed.');
    expect(describeHours(1, 2)).toBe('3 jobs of the last week failed.');
    expect(describeHours(5, 4, 3)).toBe(
      `12 jobs of the last week failed, 5 of them submitted in the hour from ${formatHour(at)}.`,
    );
  });
});

describe('texts', () => {
  it('rounds ages and estimates, but not measured times', () => {
    expect([59_400, 90_000, 7_200_000, 259_200_000].map(formatAge)).toEqual(['59 s', '2 min', '2 h', '3 d']);
    expect([11_000, 54_000, 58_000, 100_000].map(formatEstimate)).toEqual(['15 s', '55 s', '1 min', '2 min']);
    expect(formatPercent(0.999)).toBe('99 %');
  });

  it('parses the address of a page, also if it is not encoded correctly', () => {
    const { path, query } = parseRoute('#/jobs/j%2D1/logs?state=failed');
    expect({ path, query: query.get('state'), routePath: parseRoute('').path }).toEqual({
      path: ['jobs', 'j-1', 'logs'],
      query: 'failed',
      routePath: [],
    });
    expect(parseRoute('#/jobs?search=why?&state=failed').query.get('search')).toBe('why?');
    expect(parseRoute('#/100%').path).toEqual(['100%']);
  });
});

import type { AttemptFinished } from '@das/contracts';
import { type JobId, type PartId, toEpochMs, parseNodeId } from '@das/kernel';
import { Counters, metrics, seriesMax, toPrometheusName } from './metrics.js';
import { LatestHeartbeats, heartbeatAgeMsMax, nodesMax } from './latest-heartbeats.js';
import { toPrometheusText } from '../prometheus.js';
import { TelemetryView } from './view.js';
import { createHeartbeat } from '../testing/heartbeat.js';

const job = 'j' as JobId;
const part = 'map:0-1' as PartId;
const createAttempt = (phase: 'queued' | 'running' | 'committing') => ({
  job,
  generation: 1,
  part,
  attempt: 1,
  phase,
  items: 0,
  runningMs: 0,
});
const createFinished = (node: string, change: Partial<AttemptFinished> = {}): AttemptFinished => ({
  attempt: { job, generation: 1, part, attempt: 1 },
  kind: 'map',
  node: parseNodeId(node),
  outcome: 'committed',
  items: 10,
  busyMs: 500,
  children: [],
  failed: [],
  ...change,
});

describe('the metric of wanted slots', () => {
  it('is omitted until a leader reports it, and when the report is old', () => {
    const view = new TelemetryView(parseNodeId('a'));
    const read = (now: number) => toPrometheusText(view.listSamples(now)).match(/^das_jobs_slots_wanted.*/m)?.[0];
    expect(read(0)).toBeUndefined();
    view.recordWantedSlots(7, 0);
    expect(read(15_000)).toBe('das_jobs_slots_wanted{node="a"} 7');
    expect(read(15_001)).toBeUndefined();
  });
});

describe('LatestHeartbeats', () => {
  it('returns one status per node from its latest heartbeat, sorted by name', () => {
    const heartbeats = new LatestHeartbeats();
    heartbeats.recordHeartbeat(createHeartbeat('b'), 0);
    heartbeats.recordHeartbeat(createHeartbeat('a', { attempts: [createAttempt('running')] }), 100);
    heartbeats.recordHeartbeat(
      createHeartbeat('b', {
        attempts: [createAttempt('queued'), createAttempt('queued'), createAttempt('committing')],
        draining: true,
      }),
      200,
    );
    expect(heartbeats.listStatus(300)).toEqual([
      {
        node: 'a',
        slots: 2,
        running: 1,
        queued: 0,
        committing: 0,
        jobSlots: { [job]: 1 },
        workers: 1,
        rssBytes: 1_000,
        draining: false,
        agoMs: 200,
      },
      {
        node: 'b',
        slots: 2,
        running: 0,
        queued: 2,
        committing: 1,
        workers: 1,
        rssBytes: 1_000,
        draining: true,
        agoMs: 100,
      },
    ]);
  });
  it('removes a heartbeat after a minute', () => {
    const heartbeats = new LatestHeartbeats();
    heartbeats.recordHeartbeat(createHeartbeat('a'), 0);
    heartbeats.recordHeartbeat(createHeartbeat('b'), 1);
    expect(heartbeats.listStatus(heartbeatAgeMsMax)).toHaveLength(2);
    expect(heartbeats.listStatus(heartbeatAgeMsMax + 1).map((status) => status.node)).toEqual(['b']);
  });
  it('removes the oldest heartbeat if there are too many', () => {
    const heartbeats = new LatestHeartbeats();
    for (let i = 0; i <= nodesMax; i += 1) heartbeats.recordHeartbeat(createHeartbeat(`n${i}`), i);
    const names = heartbeats.listStatus(nodesMax).map((status) => status.node);
    expect(names).toHaveLength(nodesMax);
    expect(names).not.toContain('n0');
  });
});

it('the status contains how many attempts the node finished per second, in the last 10 s', () => {
  const view = new TelemetryView(parseNodeId('a'));
  for (const node of ['a', 'b']) view.recordHeartbeat(createHeartbeat(node), 19_000, toEpochMs(0));
  for (let ms = 0; ms < 20_000; ms += 500) view.recordFinished(createFinished('a'), ms);
  const readRates = (now: number) => view.listStatus(now).map(({ partsPerSecond }) => partsPerSecond);
  expect([19_999, 25_000, 40_000].map(readRates)).toEqual([
    [2, 0],
    [0.8, 0],
    [0, 0],
  ]);
});

describe('the metrics of a node', () => {
  it('count only events of this node', () => {
    const view = new TelemetryView(parseNodeId('a'));
    for (const node of ['a', 'a', 'b']) view.recordFinished(createFinished(node), 0);
    view.recordFinished(createFinished('a', { outcome: 'staleAttempt', kind: 'gather' }), 0);
    for (const node of ['a', 'b'])
      view.countLogLine({ node: parseNodeId(node), service: 'executor', level: 'warn', message: 'm', at: 0 }, 0);
    const values = Object.fromEntries(
      view
        .listSamples(0)
        .map(({ metric, attributes, value }) => [`${metric.name} ${Object.values(attributes).join(' ')}`, value]),
    );
    expect(values).toEqual({
      'das.election.term a': 0,
      'das.jobs.attempts.finished a committed map': 2,
      'das.jobs.attempts.finished a staleAttempt gather': 1,
      'das.jobs.attempts.busy a map': 1,
      'das.jobs.attempts.busy a gather': 0.5,
      'das.jobs.items.done a map': 20,
      'das.log.messages a executor warn': 1,
    });
  });
  it('include the executor of this node while it sends heartbeats, and the highest term', () => {
    const view = new TelemetryView(parseNodeId('a'));
    view.recordHeartbeat(
      createHeartbeat('a', { attempts: [createAttempt('running'), createAttempt('queued')] }),
      0,
      toEpochMs(0),
    );
    view.recordHeartbeat(createHeartbeat('b', { slots: 99 }), 0, toEpochMs(0));
    view.recordLeader(4, false, 0);
    view.recordLeader(3, false, 0);
    const gauges = (now: number) =>
      Object.fromEntries(view.listSamples(now).map(({ metric, value }) => [metric.name, value]));
    expect(gauges(10)).toEqual({
      'das.executor.slots': 2,
      'das.executor.running': 1,
      'das.executor.queued': 1,
      'das.executor.committing': 0,
      'das.executor.workers': 1,
      'das.executor.memory': 1_000,
      'das.election.term': 4,
    });
    expect(view.listStatus(10).map((status) => status.node)).toEqual(['a', 'b']);
    const buffered = { memoryBytes: 5, spooledBytes: 6, spooled: 1, torn: 2, full: false };
    view.recordHeartbeat(createHeartbeat('a', { pendingOutput: buffered }), 20, toEpochMs(20));
    expect(gauges(20)).toEqual(
      expect.objectContaining({
        'das.executor.output.buffered': 5,
        'das.executor.output.spooled': 6,
        'das.executor.torn': 2,
      }),
    );
    expect(view.listStatus(20)[0]?.pendingOutput).toEqual(buffered);
    expect(gauges(heartbeatAgeMsMax + 21)).toEqual({ 'das.election.term': 4 });
  });
  it('have a bounded number of series', () => {
    const counters = new Counters();
    for (let i = 0; i < seriesMax + 10; i += 1) counters.add(metrics.log, { service: `s${i}` }, 1);
    counters.add(metrics.log, { service: 's0' }, 1);
    expect(counters.listSamples()).toHaveLength(seriesMax);
    expect(counters.listSamples()[0]?.value).toBe(2);
  });
});

describe('the facts for alerts', () => {
  const facts = (view: TelemetryView, now: number) => view.getFacts(now);

  it('contain late heartbeats, but not the first heartbeat of a node that was restarted or unavailable', () => {
    const view = new TelemetryView(parseNodeId('a'));
    const times = [0, 1_000, 3_500, 4_500, 30_000];
    for (const at of times) view.recordHeartbeat(createHeartbeat('a'), at, toEpochMs(at));
    view.recordHeartbeat(createHeartbeat('a', { epoch: 'restarted' }), 32_500, toEpochMs(32_500));
    expect(facts(view, 32_500).countLateHeartbeats(parseNodeId('a'))).toBe(1);
  });

  it('contain the shares of failed jobs and returned attempts, without cancelled jobs', () => {
    const view = new TelemetryView(parseNodeId('a'));
    for (const state of ['failed', 'succeeded', 'succeeded', 'cancelled']) view.recordJobEnd(state, 0);
    view.recordFinished(createFinished('b', { outcome: 'abandoned' }), 0);
    view.recordFinished(createFinished('b'), 0);
    const { jobs, countAttempts: attempts } = facts(view, 1);
    expect({ jobs, attempts: attempts(parseNodeId('b')) }).toMatchObject({
      jobs: { failed: 1 },
      attempts: { failed: 1 },
    });
  });

  it('contain the time without a leader, which starts again after a reconnect, and ignore messages of a leader that resigned', () => {
    const view = new TelemetryView(parseNodeId('a'));
    expect(facts(view, 1_000).leaderSilentMs).toBe(0);
    view.recordLeader(1, false, 2_000);
    view.recordLeader(1, true, 3_000);
    expect(facts(view, 5_000).leaderSilentMs).toBe(3_000);
    view.sample(6_000, toEpochMs(6_000), false);
    view.sample(7_000, toEpochMs(7_000), true);
    expect(facts(view, 8_000).leaderSilentMs).toBe(2_000);
  });
});

describe('the Prometheus text', () => {
  it('follows the conventions of Prometheus for units and counters', () => {
    expect(toPrometheusName(metrics.busy)).toBe('das_jobs_attempts_busy_seconds_total');
    expect(toPrometheusName(metrics.memory)).toBe('das_executor_memory_bytes');
    expect(toPrometheusName(metrics.slots)).toBe('das_executor_slots');
    expect(toPrometheusName(metrics.log)).toBe('das_log_messages_total');
  });
  it('has one header per metric, and escapes values', () => {
    const text = toPrometheusText([
      { metric: metrics.log, attributes: { service: 'a"b\\c\nd' }, value: 1 },
      { metric: metrics.term, attributes: {}, value: 3 },
      { metric: metrics.log, attributes: { service: 'x', 'das.node': 'n' }, value: 2 },
    ]);
    expect(text).toBe(
      [
        '# HELP das_log_messages_total Warnings and errors reported by services, by level and service.',
        '# TYPE das_log_messages_total counter',
        'das_log_messages_total{service="a\\"b\\\\c\\nd"} 1',
        'das_log_messages_total{service="x",das_node="n"} 2',
        '# HELP das_election_term Highest known term.',
        '# TYPE das_election_term gauge',
        'das_election_term 3',
        '',
      ].join('\n'),
    );
    expect(toPrometheusText([])).toBe('');
  });
});

import type { Change, LiveJob, JobsEvent, NodeView } from '@das/contracts';
import { toEpochMs, parseNodeId } from '@das/kernel';
import { flushPromises } from '@das/testing';
import type { ClusterState } from './live-state.service.js';
import { LiveStream, parseSubjects } from './live-stream.js';
import type { RecentAttempts } from '../timeline/running-spans.js';

const node = (name: string, running = 0): NodeView => ({
  name: parseNodeId(name),
  state: 'alive',
  leader: false,
  slots: 2,
  running,
  queued: 0,
  version: '1',
});
const cluster = (nodes: NodeView[]): ClusterState => ({
  slots: { all: 2, busy: 0 },
  jobs: { running: 0, waiting: 0 },
  nodes,
  alerts: [],
});
const counts = { running: 0, waiting: 0, succeeded: 0, failed: 0, cancelled: 0 };

function setUp() {
  const written: string[] = [];
  const state = {
    cluster: cluster([node('a'), node('b')]),
    changes: [{ at: 1, kind: 'good', what: 'a joined', more: '' }] as Change[],
    jobs: { now: 1, counts, rows: [] } as JobsEvent,
    job: { id: 'j-1', done: 5 } as unknown as LiveJob,
  };
  const reads = {
    getCluster: async () => state.cluster,
    getChanges: async () => state.changes,
    getLiveJobs: async () => state.jobs,
    getLiveJob: async () => state.job,
  };
  const sink = { pending: 0, write: (text: string) => void written.push(text) };
  // The timeline is not available. The stream must still send the other subjects.
  const timelines = { readRecent: (): Promise<RecentAttempts> => Promise.reject(new Error('unavailable')) };
  const stream = new LiveStream(reads, parseSubjects('cluster,jobs,job:j-1'), sink, timelines, {
    now: () => toEpochMs(7),
  });
  const update = async (): Promise<Record<string, unknown>> => {
    written.length = 0;
    await stream.update();
    const events = written.map((text) => /^event: (\w+)\ndata: (.+)\n\n$/.exec(text)!);
    return Object.fromEntries(events.map(([, name, data]) => [name!, JSON.parse(data!) as unknown]));
  };
  return { state, sink, reads, timelines, update, stream, written };
}

describe('LiveStream', () => {
  it('sends everything first, and then only what changed', async () => {
    const { state, update } = setUp();
    expect(await update()).toMatchObject({
      cluster: { nodes: [{ name: 'a' }, { name: 'b' }] },
      change: { what: 'a joined' },
      jobs: { counts },
      job: { done: 5 },
    });
    state.cluster = cluster([node('a'), node('b', 1)]);
    state.jobs = { ...state.jobs, now: 2 };
    expect(await update()).toEqual({ cluster: { now: 7, ...state.cluster, nodes: [node('b', 1)] } });
    state.cluster = cluster([node('a')]);
    expect(await update()).toMatchObject({ cluster: { nodes: [], gone: ['b'] } });
    state.cluster = cluster([node('a')]);
    expect(await update()).toEqual({});
  });

  it('sends nothing to a slow page, and survives a service that does not reply', async () => {
    const { reads, sink, update } = setUp();
    sink.pending = 2_000_000;
    expect(await update()).toEqual({});
    sink.pending = 0;
    const { getCluster: read } = reads;
    reads.getCluster = () => Promise.reject(new Error('away'));
    expect(Object.keys(await update()).sort()).toEqual(['job', 'jobs']);
    reads.getCluster = read;
    expect(Object.keys(await update())).toEqual(['cluster', 'change']);
  });

  it('continues with the other subjects while one of them is slow', async () => {
    const { state, timelines, stream, written } = setUp();
    let reads = 0;
    let reply: (error: Error) => void = () => undefined;
    timelines.readRecent = () => {
      reads += 1;
      return new Promise((_, reject) => (reply = reject));
    };
    const first = stream.update();
    await flushPromises();
    state.job = { ...state.job, done: 6 };
    await stream.update();
    expect(written.join('')).toContain('"done":6');
    expect(reads).toBe(1);
    reply(new Error('too slow'));
    await first;
  });

  it('rejects unknown subjects', () => {
    expect(() => parseSubjects('cluster,weather')).toThrow('watch: "weather" is not a subject');
  });
});

import { type Change, Fault, jobIdSchema } from '@das/contracts';
import { type Clock, type JobId, deleteOldest } from '@das/kernel';
import type { TextSink } from '../../shared/streaming.js';
import type { ClusterState, LiveStateService } from './live-state.service.js';
import { type RecentAttempts, findSpansEvent } from '../timeline/running-spans.js';
import { convertOnce } from '../../shared/shared-result.js';
import type { TimelinesService } from '../timeline/timelines.service.js';

/** The subjects that a web page watches. */
interface Subjects {
  readonly cluster: boolean;
  readonly jobs: boolean;
  /** The job that the page shows. */
  readonly job: JobId | undefined;
}

/**
 * Parses the subjects of a stream, for example `cluster,jobs,job:j-1`.
 * @throws Fault REQUEST_INVALID.
 */
export function parseSubjects(text: string): Subjects {
  const given = text.split(',');
  const job = given.find((subject) => subject.startsWith('job:'))?.slice('job:'.length);
  const unknown = given.find((subject) => !['cluster', 'jobs', `job:${job}`].includes(subject));
  const parsed = jobIdSchema.optional().safeParse(job);
  if (unknown === undefined && parsed.success)
    return { cluster: given.includes('cluster'), jobs: given.includes('jobs'), job: parsed.data };
  throw new Fault('REQUEST_INVALID', `watch: ${JSON.stringify((unknown ?? text).slice(0, 80))} is not a subject`, {
    field: 'watch',
    expected: 'a list of cluster, jobs and one job:ID, separated by commas',
  });
}

/**
 * Maximum size of the events that a web page has not received yet (bytes). While it is exceeded, updates are skipped. The next update then
 * contains all skipped changes.
 */
const unsentBytesMax = 1_000_000;
/** Number of sent changes to remember, so that no change is sent twice. */
const changesMax = 500;

export type WatchedState = Pick<LiveStateService, 'getCluster' | 'getLiveJobs' | 'getLiveJob' | 'getChanges'>;

/** The events of one open page. */
export class LiveStream {
  /** The state of the cluster that the page knows. */
  #cluster: Partial<ClusterState> = nothing;
  readonly #changes = new Set<string>();
  readonly #last = new Map<string, string>();
  /** The attempts that the page has received or requested. */
  #recent: RecentAttempts | undefined;
  /** The events whose data is still being read. */
  readonly #busy = new Set<string>();

  constructor(
    private readonly state: WatchedState,
    private readonly subjects: Subjects,
    private readonly sink: Pick<TextSink, 'pending' | 'write'>,
    private readonly timelines: Pick<TimelinesService, 'readRecent'>,
    private readonly clock: Pick<Clock, 'now'>,
  ) {}

  /**
   * Sends what has changed since the previous call. Skips data that a previous call is still reading. Does nothing if the page receives the
   * events too slowly.
   */
  async update(): Promise<void> {
    if (this.sink.pending > unsentBytesMax) return;
    const { cluster, jobs, job } = this.subjects;
    await Promise.all([
      job !== undefined && this.#runUnlessBusy('job', () => this.#sendJob(job)),
      job !== undefined && this.#runUnlessBusy('spans', () => this.#sendSpans(job)),
      cluster && this.#runUnlessBusy('cluster', () => this.#sendCluster()),
      jobs && this.#runUnlessBusy('jobs', () => this.#sendJobs()),
    ]);
  }

  /**
   * Runs `send`, unless an earlier `send` for this event still runs. If a service does not reply, nothing is sent, and the next call tries
   * again.
   */
  async #runUnlessBusy(event: string, send: () => Promise<void>): Promise<void> {
    if (this.#busy.has(event)) return;
    this.#busy.add(event);
    await send().catch(() => undefined);
    this.#busy.delete(event);
  }

  async #sendCluster(): Promise<void> {
    const cluster = await this.state.getCluster();
    const fields = toChangedFields(this.#cluster)(cluster);
    this.#cluster = cluster;
    if (fields !== undefined) this.#send('cluster', `{"now":${this.clock.now()},${fields}}`);
    for (const change of await this.state.getChanges()) this.#sendChange(change);
  }

  async #sendJob(id: JobId): Promise<void> {
    const row = toSharedText(await this.state.getLiveJob(id));
    this.#sendNew('job', row, row);
  }

  async #sendSpans(id: JobId): Promise<void> {
    const recent = await this.timelines.readRecent(id);
    const event = findSpansEvent(recent, this.#recent);
    this.#recent = recent;
    if (event !== undefined) this.#send('spans', toSharedText(event));
  }

  async #sendJobs(): Promise<void> {
    const event = await this.state.getLiveJobs();
    this.#sendNew('jobs', toSharedText(event.counts) + toSharedText(event.rows), toSharedText(event));
  }

  /** Sends an event if its facts have changed since the previous event with this name. `facts` is the data without the current time. */
  #sendNew(name: string, facts: string, data: string): void {
    if (this.#last.get(name) === facts) return;
    this.#last.set(name, facts);
    this.#send(name, data);
  }

  #sendChange(change: Change): void {
    const text = toSharedText(change);
    if (this.#changes.has(text)) return;
    this.#changes.add(text);
    deleteOldest(this.#changes, changesMax);
    this.#send('change', text);
  }

  #send(event: string, data: string): void {
    this.sink.write(`event: ${event}\ndata: ${data}\n\n`);
  }
}

/** Converts an object to JSON. All pages get the same objects from {@link LiveState}, so each object is converted only once. */
const toSharedText = convertOnce((shared: object) => JSON.stringify(shared));

/** The state that a page knows before the first event. */
const nothing: Partial<ClusterState> = {};

/**
 * Returns the fields of an event that updates a page, as JSON without braces. The event contains only the nodes that have changed, and the
 * names of the nodes that have disappeared. Returns undefined if nothing has changed. Pages that know the same state share the result.
 */
const toChangedFields = convertOnce((known: Partial<ClusterState>) =>
  convertOnce((state: ClusterState): string | undefined => {
    const before = new Map(known.nodes?.map((node) => [node.name, toSharedText(node)]));
    const nodes = state.nodes.filter((node) => before.get(node.name) !== toSharedText(node));
    for (const { name } of state.nodes) before.delete(name);
    const isChanged = JSON.stringify({ ...known, nodes: [] }) !== JSON.stringify({ ...state, nodes: [] });
    if (!isChanged && nodes.length === 0 && before.size === 0) return undefined;
    return JSON.stringify({ ...state, nodes, ...(before.size === 0 ? {} : { gone: [...before.keys()] }) }).slice(1, -1);
  }),
);

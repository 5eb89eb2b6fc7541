import type { Change, ClusterEvent, JobsEvent, LiveJob, MissingServices, SpansEvent } from '@das/contracts';
import { useQuery } from '@tanstack/react-query';
import { RequestError, client, queries, toSessionUrl } from '../api.js';
import { addChange, mergeCluster } from './merge.js';

/** Time without events after which the connection counts as lost (ms). The node sends an event at least every 5 s. */
const silentMsMax = 10_000;
/** If the stream is interrupted for longer than this (ms), the page reports the interruption. */
const brokenMsMax = 2_000;
/** Time after which a hidden tab closes its stream (ms). Browsers allow only six connections to one address. */
const hiddenMs = 5_000;
const reconnectMs = 2_000;

export interface Connection {
  readonly state: 'connecting' | 'live' | 'lost';
  /** Time of the latest data (ms since 1970, clock of the browser). */
  readonly at: number;
  /** True if the node responds, but cannot reach the message bus. So the node has no new data, and the state is `lost`. */
  readonly isBusAway?: boolean;
}

/** The latest state that the page knows from the event stream. */
interface LiveData {
  connection: Connection;
  cluster: ClusterEvent;
  jobs: JobsEvent;
  /** Time at which `jobs` arrived (ms since 1970, clock of the browser). The node sends it only after a change. */
  jobsAt: number;
  changes: readonly Change[];
  /** The change of the cluster that arrived last, for example a lost node. */
  clusterChange: Change;
  /** The services that the node misses. */
  services: MissingServices | null;
  /** Difference between the clocks: time of the node minus time of the browser (ms). */
  clock: number;
}

const put = <K extends keyof LiveData>(key: K, update: (before: LiveData[K] | undefined) => LiveData[K]): void =>
  void queries.setQueryData<LiveData[K]>(['live', key], update);

/**
 * Returns the latest data of one kind from the event stream, for example `cluster`. Returns undefined before the first event of that kind.
 */
export function useLive<K extends keyof LiveData>(key: K): LiveData[K] | undefined {
  return useQuery<LiveData[K]>({ queryKey: ['live', key], enabled: false, staleTime: Infinity, gcTime: Infinity }).data;
}

/** Returns the current time of the node (ms since 1970). The clock of the browser can differ. */
const getNodeTime = (difference: number | undefined): number => Date.now() + (difference ?? 0);

/** Returns the current time of the node, and renders the component again whenever the node sends its time. */
export const useNodeTime = (): number => getNodeTime(useLive('clock'));

/** Returns the latest progress of a job. The page must have subscribed to the job with {@link watch}. */
export function useLiveJob(id: string): LiveJob | undefined {
  return useQuery<LiveJob>({ queryKey: ['live', 'job', id], enabled: false, staleTime: Infinity }).data;
}

let watched: string | undefined;
let connection: LiveConnection | undefined;

/**
 * Subscribes to a job, for example with the subject `job:j-1`. Replaces the previous subscription, because a page shows at most one job.
 * Returns a function that ends the subscription.
 */
export function watch(subject: string): () => void {
  watched = subject;
  // What the stream no longer updates must not be shown later.
  void queries.resetQueries({ queryKey: ['live', 'jobs'] });
  connection?.update();
  return () => {
    // The stream continues until the next check, which opens it again without this job. If the page has already subscribed to another job,
    // that subscription stays.
    if (watched !== subject) return;
    watched = undefined;
    void queries.resetQueries({ queryKey: ['live', 'job'] });
  };
}

/** The page of a job does not show the list of all jobs. Without that list, the page costs the node less CPU time. */
const getSubjects = (): string => `cluster,${watched ?? 'jobs'}`;

const spansListeners = new Set<(event: SpansEvent) => void>();

/** Calls `listener` whenever attempts of the subscribed job begin or end. Returns a function that removes the listener. */
export function onSpans(listener: (event: SpansEvent) => void): () => void {
  spansListeners.add(listener);
  return () => spansListeners.delete(listener);
}

/** Opens the stream of this tab. Returns a function that closes it. `onSignedOut` is called if the session has expired. */
export function openStream(onSignedOut: () => void): () => void {
  const opened = new LiveConnection(onSignedOut);
  connection = opened;
  return () => opened.close();
}

/** The only stream of this tab. It is open while the tab is visible. */
class LiveConnection {
  #source: EventSource | undefined;
  /** The subscriptions with which the current stream was opened. */
  #subjects = '';
  #isClosed = false;
  #isBusAway = false;
  #reopening: number | undefined;
  #brokenAt: number | undefined;
  #lastAt = Date.now();
  #hiding: number | undefined;
  readonly #waiting = new Map<string, () => void>();
  readonly #timer = window.setInterval(() => this.#check(), 500);
  readonly #onVisibility = (): void => this.#follow();

  constructor(private readonly onSignedOut: () => void) {
    document.addEventListener('visibilitychange', this.#onVisibility);
    this.#follow();
  }

  /** Opens the stream again if the page now shows another job. */
  update(): void {
    if (this.#source === undefined || this.#subjects === getSubjects()) return;
    this.#stop();
    this.#open();
  }

  close(): void {
    this.#isClosed = true;
    document.removeEventListener('visibilitychange', this.#onVisibility);
    window.clearInterval(this.#timer);
    window.clearTimeout(this.#hiding);
    window.clearTimeout(this.#reopening);
    this.#stop();
  }

  #follow(): void {
    window.clearTimeout(this.#hiding);
    if (document.visibilityState === 'visible') this.#open();
    else this.#hiding = window.setTimeout(() => this.#stop(), hiddenMs);
  }

  #stop(): void {
    this.#source?.close();
    this.#source = undefined;
  }

  #open(): void {
    if (this.#source !== undefined || this.#isClosed) return;
    this.#lastAt = Date.now();
    this.#subjects = getSubjects();
    this.#isBusAway = false;
    const source = (this.#source = new EventSource(toSessionUrl('GET /v1/live', { watch: this.#subjects })));
    const on = <T>(name: string, handle: (data: T) => void): void =>
      source.addEventListener(name, ({ data }: MessageEvent<string>) => {
        this.#noteEvent();
        this.#schedule(name === 'change' ? `change ${data}` : name, () => handle(JSON.parse(data) as T));
      });
    // After each reconnect, the first event contains all nodes and replaces the list. Otherwise the list would keep nodes that left during
    // the interruption.
    let isFirst = true;
    source.onopen = () => (isFirst = true);
    on<ClusterEvent>('cluster', (event) => {
      const isComplete = isFirst;
      isFirst = false;
      put('clock', () => event.now - Date.now());
      put('cluster', (before) => mergeCluster(isComplete ? undefined : before, event));
    });
    on<LiveJob>('job', (row) => {
      if (watched === `job:${row.id}`) queries.setQueryData(['live', 'job', row.id], row);
    });
    on<SpansEvent>('spans', (event) => spansListeners.forEach((listen) => listen(event)));
    on<JobsEvent>('jobs', (event) => {
      put('jobs', () => event);
      put('jobsAt', Date.now);
    });
    on<Change>('change', (change) => {
      put('changes', (before = []) => addChange(before, change));
      if (change.job === undefined) put('clusterChange', () => change);
    });
    on<{ isBusAway?: boolean; services?: MissingServices }>('here', ({ isBusAway = false, services = null }) => {
      this.#noteBus(isBusAway);
      put('services', () => services);
    });
    source.onerror = () => this.#handleError(source);
  }

  /**
   * Collects events and applies them together before the browser draws the next frame. Of several events with the same key, usually only
   * the latest one is applied. A hidden tab draws no frames, so its events are applied immediately.
   */
  #schedule(key: string, apply: () => void): void {
    if (document.visibilityState === 'hidden') return apply();
    // Each event `cluster` or `spans` contains only changes, so none of them may be omitted.
    const before = key === 'cluster' || key === 'spans' ? this.#waiting.get(key) : undefined;
    const isScheduled = this.#waiting.size > 0;
    this.#waiting.set(key, () => (before?.(), apply()));
    if (isScheduled) return;
    requestAnimationFrame(() => {
      const all = [...this.#waiting.values()];
      this.#waiting.clear();
      for (const one of all) one();
    });
  }

  #noteEvent(): void {
    this.#brokenAt = undefined;
    this.#lastAt = Date.now();
    if (this.#isBusAway) return;
    put('connection', (before) =>
      before?.state === 'live' && this.#lastAt - before.at < 1_000 ? before : { state: 'live', at: this.#lastAt },
    );
  }

  #noteBus(isAway: boolean): void {
    this.#isBusAway = isAway;
    if (isAway) put('connection', (before) => ({ state: 'lost', at: before?.at ?? Date.now(), isBusAway: true }));
    else this.#noteEvent();
  }

  /**
   * The browser reconnects automatically, but not after a response with an error status. Such a response can mean that the session has
   * expired.
   */
  #handleError(source: EventSource): void {
    this.#brokenAt ??= Date.now();
    if (source.readyState !== EventSource.CLOSED || source !== this.#source) return;
    this.#source = undefined;
    this.#reopening = window.setTimeout(() => document.visibilityState === 'visible' && this.#open(), reconnectMs);
    client.open('GET /v1/session', {}).catch((error: unknown) => {
      if (error instanceof RequestError && error.status === 401 && !this.#isClosed) this.onSignedOut();
    });
  }

  #check(): void {
    this.update();
    if (this.#source === undefined && this.#brokenAt === undefined) return;
    const now = Date.now();
    const isBroken = this.#brokenAt !== undefined && now - this.#brokenAt > brokenMsMax;
    const isSilent = now - this.#lastAt > silentMsMax;
    if (!isBroken && !isSilent) return;
    put('connection', (before) => {
      if (before?.state !== 'lost') return { state: 'lost', at: this.#lastAt };
      return before.isBusAway === true ? { state: 'lost', at: before.at } : before;
    });
    if (!isSilent || isBroken || this.#source === undefined) return;
    // If a node loses power, the browser may not notice for minutes that the stream is dead. So the page opens a new stream.
    this.#stop();
    this.#brokenAt = now;
    this.#open();
  }
}

import { readFileSync } from 'node:fs';
import { cpus } from 'node:os';
import { type ClusterClient, callAfterSilence } from '@das/api-client';
import type { Endpoint } from '@das/cluster-home';
import {
  type HttpRequest,
  type JobView,
  type Annotated,
  type ReplyOf,
  api,
  isJobEnded,
  toHttpRequest,
  listOutages,
} from '@das/contracts';
import { parseTime, tryOr } from '@das/kernel';
import { sleep } from '@das/platform/basics';
import { isLoopbackUrl } from '../core/cli-errors.js';

/** Time before the first search for the reason of a wait, and between later ones (ms). */
export const explainAfterMs = 3_000;
/** Time limit of a request for the reason (ms). A node needs up to 2 s to find out that the database does not reply. */
const askMs = 6_000;

/** Texts for the reasons of `/health/ready` that stop every command, by their component. */
const outages: ReadonlyMap<string, string> = new Map([
  ['bus', 'The node has no connection to the message bus.'],
  ['store', 'The database is unavailable.'],
  ['leader', 'The cluster has no leader.'],
]);

/** `code` stays the same while the text only changes its numbers. */
export interface Reason extends Annotated {
  readonly code: string;
  readonly text: string;
}

const silence: Reason = { code: 'silence', text: 'The node does not respond.' };

/** With more runnable threads for each core, a healthy node misses its time limits. */
const loadPerCoreMax = 16;
const overload: Reason = { code: 'overload', text: 'This machine is overloaded. A lower -j gives das more CPU time.' };

function readLoadPerCore(): number {
  const runnable = tryOr(() => Number(/ (\d+)\//.exec(readFileSync('/proc/loadavg', 'utf8'))![1]), 0);
  // Counting the cores is slow, and rarely necessary.
  return runnable <= loadPerCoreMax ? 0 : runnable / (cpus().length || Infinity);
}

interface Wait {
  readonly client: Pick<ClusterClient, 'clock' | 'current' | 'headers' | 'note' | 'request' | 'retryUntil'> & {
    readonly endpoint?: Pick<Endpoint, 'home'>;
  };
  /** The job that the command waits for. Undefined during a submission. */
  readonly job?: JobView;
  /** Aborts when the user has asked the command to end, which then must not outlast an outage. */
  readonly interrupted?: AbortSignal;
  /** Returns whether the user has just read this reason in another note. */
  readonly isKnown?: (reason: Reason) => boolean;
  /** Returns whether items have finished since the last call. The job then runs, and no request is necessary. */
  readonly hasAdvanced?: () => boolean;
  /** @default the function of the client */
  readonly note?: (message: string) => void;
  /** @default the runnable threads for each core of this machine */
  readonly readLoad?: () => number;
}

/**
 * Returns the result of `work`. Meanwhile, prints one note whenever there is a new reason to wait: the cluster is not ready, or the job
 * cannot run. A job that runs causes no note. While a job has not ended, the requests of the client outlast any outage, up to the
 * deadline of the job.
 */
export async function withWaitNotes<T>(wait: Wait, work: Promise<T>): Promise<T> {
  const stop = new AbortController();
  void new WaitNotes(wait, stop.signal).run();
  const { client, job, interrupted } = wait;
  const over = AbortSignal.any([stop.signal, ...(interrupted ? [interrupted] : [])]);
  if (job !== undefined && !isJobEnded(job.state) && !over.aborted) {
    const restoreLimit = client.retryUntil(job.deadlineAt === undefined ? Infinity : parseTime(job.deadlineAt));
    over.addEventListener('abort', restoreLimit);
  }
  return work.finally(() => stop.abort());
}

class WaitNotes {
  #finishedItems = 0;
  /** A command that runs once never waits again after its start. */
  #hasCommandStarted = false;

  constructor(
    private readonly wait: Wait,
    private readonly signal: AbortSignal,
  ) {}

  async run(): Promise<void> {
    const { wait, signal } = this;
    for (let last: Reason | undefined; ;) {
      const wasStarved = this.#watchLoad();
      await sleep(wait.client.clock, explainAfterMs, signal);
      // The requests of the command itself report a node that refuses connections.
      const found = await this.#findReason().catch((thrown: unknown) => (thrown === silence ? silence : last));
      if (signal.aborted) return;
      const isLoss = found === silence || outages.has(found?.code ?? '');
      const reason = isLoss && wasStarved() ? overload : found;
      // The text of `placement` names the cause, such as an allocator that has paused.
      const isNew = reason?.code !== last?.code || (reason?.code === 'placement' && reason.text !== last?.text);
      if (reason !== undefined && isNew && !wait.isKnown?.(reason))
        (wait.note ?? wait.client.note)(`waiting: ${reason.text}`);
      last = reason;
    }
  }

  /** Returns a test for whether a node on this machine lacks CPU time, now or at that call. A late reply then proves no loss. */
  #watchLoad(): () => boolean {
    const { client, readLoad = readLoadPerCore } = this.wait;
    const before = readLoad();
    return () => isLoopbackUrl(client.current) && Math.max(before, readLoad()) > loadPerCoreMax;
  }

  async #findReason(): Promise<Reason | undefined> {
    if (this.wait.hasAdvanced?.() === true) return undefined;
    const disk = await this.#checkDisk();
    if (disk !== undefined) return disk;
    const readiness = (await this.#ask(toHttpRequest(api.isReady.http, {}))) as ReplyOf<typeof api.isReady>;
    const [outage] = readiness.reasons;
    if (outage === undefined) return this.#explainJob();
    const code = listOutages(readiness)[0]?.component;
    if (code === undefined) return { code: 'unready', text: outage };
    const text = outages.get(code);
    // Any other problem concerns only this node, so the job may run on other nodes.
    return text === undefined ? this.#explainJob({ code, text: outage }) : { code, text };
  }

  /** A full disk stops the database and the leader, which would be the wrong things to repair. */
  async #checkDisk(): Promise<Reason | undefined> {
    const home = this.wait.client.endpoint?.home?.path;
    if (home === undefined || (await (await import('@das/supervisor')).checkDiskSpace(home)) === undefined)
      return undefined;
    return { code: 'disk', text: `The disk of ${home} is full. Free some space on it; the jobs then continue.` };
  }

  async #explainJob(problem?: Reason): Promise<Reason | undefined> {
    if (this.wait.job === undefined || this.#hasCommandStarted) return undefined;
    const request = toHttpRequest(api.getJob.http, { job: this.wait.job.id });
    const { items, running = [], waiting, command } = (await this.#ask(request)) as JobView;
    const before = this.#finishedItems;
    this.#finishedItems = items.committed + items.failed;
    this.#hasCommandStarted = command?.startedAt !== undefined;
    if (this.#finishedItems !== before) return undefined;
    if (running.length > 0) return undefined;
    // A job that runs also has the field `waiting` if it could use more slots. `running` is empty while its workers start.
    return problem ?? ((waiting?.used ?? 0) > 0 ? undefined : waiting);
  }

  /** Asks only the current node, once. Retries would delay the note. */
  async #ask({ method, target }: HttpRequest): Promise<unknown> {
    const { clock, current, headers } = this.wait.client;
    const late = new AbortController();
    const cancel = callAfterSilence(clock, askMs, () => late.abort(silence));
    const signal = AbortSignal.any([this.signal, late.signal]);
    return this.wait.client
      .request(`${current}${target}`, { method, headers, signal })
      .then(async (response): Promise<unknown> => JSON.parse(await response.text()))
      .finally(cancel);
  }
}

import { type RequestOf, api, limits } from '@das/contracts';
import type { Cancel } from '@das/kernel';
import type { Reply } from './body.js';
import type { ClusterClient } from './cluster-client.js';

/** Lets asynchronous tasks wait for changes of the state that they share. */
export class Condition {
  #waiting: (() => void)[] = [];

  /** When `signal` aborts, all waits fail with its reason. */
  constructor(private readonly signal: AbortSignal) {
    signal.addEventListener('abort', () => this.notify(), { once: true });
  }

  /** Makes the waiting tasks check the state again. */
  notify(): void {
    for (const resume of this.#waiting.splice(0)) resume();
  }

  /** Resolves when `isMet` returns true. @throws the reason of the signal. */
  async waitUntil(isMet: () => boolean): Promise<void> {
    while (!this.signal.aborted && !isMet()) await new Promise<void>((resume) => this.#waiting.push(resume));
    this.signal.throwIfAborted();
  }
}

/** A lease is renewed this many times within its duration, so that one late request does not cancel the job. */
const renewalsPerLease = 3;
const encoder = new TextEncoder();
/** The digests are part of the URL, and proxies accept about 8 KiB for it. */
const batchObjectsMax = 100;

/** An item as one line of JSON. The cluster keeps its `objects`, at most {@link batchObjectsMax}, as long as the job. */
interface FedItem {
  readonly line: string;
  readonly objects?: readonly string[] | undefined;
}

/** @throws RangeError if the item is too large. */
function countBytes(line: string): number {
  // Encoding takes longer than all other work for a small item.
  const bytes = /[^ -~]/.test(line) ? encoder.encode(line).length : line.length;
  if (bytes > limits.itemBytesMax)
    throw new RangeError(`an item has ${bytes} bytes as JSON, but at most ${limits.itemBytesMax} are allowed`);
  return bytes;
}

/**
 * Adds items to an open job, and renews its lease until {@link close}. An item leaves at once if no request is under way. Otherwise it
 * joins the next batch. Each batch names its first item, so it is stored once, even if another node gets it again.
 */
export class JobFeeder {
  readonly #stop = new AbortController();
  readonly #changes = new Condition(this.#stop.signal);
  #cancelRenewal: Cancel;
  #batch: string[] = [];
  #batchBytes = 0;
  #batchObjects: string[] = [];
  #added = 0;
  #stored = 0;

  /** `leaseMs` is the value in the submission of the job. `headers` accompany each batch. */
  constructor(
    private readonly client: ClusterClient,
    private readonly job: string,
    private readonly leaseMs: number,
    private readonly headers: Readonly<Record<string, string>> = {},
  ) {
    this.#cancelRenewal = this.#scheduleRenewal();
    this.#sendBatches().catch((thrown: unknown) => this.close(thrown));
  }

  /** Number of items that the cluster has confirmed. */
  get stored(): number {
    return this.#stored;
  }
  /** Aborts when a batch has failed or the feeder is closed. So a caller that waits for its input can notice the error, which is the reason. */
  get signal(): AbortSignal {
    return this.#stop.signal;
  }

  /**
   * Adds an item, which is one line of JSON without the line end. Waits only while a full batch is unsent. Await each call before the next.
   * @throws RangeError if the item is too large; the ProblemError or NoClusterError of an earlier batch.
   */
  add(line: string): Promise<void> {
    return this.addAll([{ line }]);
  }

  /** Like {@link add}, for items that leave together as far as they fit into a batch. */
  async addAll(items: readonly FedItem[]): Promise<void> {
    this.signal.throwIfAborted();
    for (const { line, objects = [] } of items) {
      const bytes = countBytes(line);
      if (!this.#hasRoom(bytes, objects.length))
        await this.#changes.waitUntil(() => this.#hasRoom(bytes, objects.length));
      this.#batch.push(line);
      this.#batchBytes += bytes + 1;
      this.#batchObjects.push(...objects);
      this.#added += 1;
      this.#changes.notify();
    }
  }

  /** Waits until all items are stored, and declares the input complete. @throws ProblemError, NoClusterError. */
  async seal(): Promise<void> {
    await this.#changes.waitUntil(() => this.#stored === this.#added);
    await finish(this.client.open(api.sealJob, { job: this.job, items: this.#stored }, { signal: this.signal }));
  }

  /** Stops all requests and timers. Waiting calls fail with `reason`. The job is not cancelled before its lease expires. */
  close(reason?: unknown): void {
    this.#cancelRenewal();
    this.#stop.abort(reason);
  }

  #hasRoom(bytes: number, objects: number): boolean {
    return (
      this.#batchBytes + bytes < limits.pageBytesMax &&
      this.#batch.length < limits.blockItemsMax &&
      this.#batchObjects.length + objects <= batchObjectsMax
    );
  }

  async #sendBatches(): Promise<never> {
    const { client, job, signal, headers } = this;
    for (;;) {
      await this.#changes.waitUntil(() => this.#batch.length > 0);
      const lines = this.#batch;
      const objects = this.#batchObjects.splice(0).join(',') || undefined;
      this.#batch = [];
      this.#batchBytes = 0;
      this.#changes.notify();
      const upload = `${lines.join('\n')}\n`;
      await finish(client.open(api.addItems, { job, from: this.#stored, objects }, { upload, signal, headers }));
      this.#stored += lines.length;
      this.#changes.notify();
    }
  }

  #scheduleRenewal(): Cancel {
    const { client, job, signal } = this;
    const renew = async (): Promise<void> => {
      // If the job has ended or the cluster is lost, the reader of the results reports it.
      await finish(client.open(api.renewLease, { job }, { signal })).catch(() => undefined);
      if (!signal.aborted) this.#cancelRenewal = this.#scheduleRenewal();
    };
    return client.clock.callAfter(this.leaseMs / renewalsPerLease, () => void renew());
  }
}

/** Reads a reply, so that its connection can be reused. The status has confirmed the request, even if the node fails before the body. */
async function finish(reply: Promise<Reply>): Promise<void> {
  await (await reply).text().catch(() => undefined);
}

/**
 * Tries for at most `withinMs` to cancel a job. Never fails, because the caller is already
 * reporting why it stops.
 */
export async function abandonJob(
  client: ClusterClient,
  job: string,
  withinMs: number,
  how: Omit<RequestOf<typeof api.cancelJob>, 'job'> = {},
): Promise<void> {
  const late = new AbortController();
  const stopTimer = client.clock.callAfter(withinMs, () => late.abort());
  await client.call(api.cancelJob, { job, ...how }, { signal: late.signal }).catch(() => undefined);
  stopTimer();
}

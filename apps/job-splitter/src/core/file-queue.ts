import { type FilePoll, type FileReply, type RelayedRequest, fileRelayLimits } from '@das/contracts';

const mebibyte = 1024 * 1024;

/** The limits of a queue. Each node has lower limits, so that it cannot keep the others out. */
export const fileQueueLimits = {
  job: { requests: fileRelayLimits.requestsPerJobMax, bytes: 64 * mebibyte },
  node: { requests: 64, bytes: 16 * mebibyte },
  /** A response has no further request beyond this size, so that a slow client gets it in time. */
  responseBytes: mebibyte,
  /** Time within which the service must take a request (ms). It also limits the age of the check of its attempt. */
  takeMs: 5_000,
  /** Time after which a request is dropped if its node has not repeated it, or its service has not confirmed it (ms). */
  silenceMs: 2 * fileRelayLimits.repeatMs,
} as const;

interface Entry<Waiter> {
  readonly request: RelayedRequest;
  readonly bytes: number;
  waiter: Waiter;
  stage: 'unchecked' | 'ready' | 'taken';
  askedAt: number;
  /** When the request arrived, or when the service last had it. */
  confirmedAt: number;
}

/**
 * The requests of one job that have no reply yet. A `Waiter` stands for the node that waits for a reply. The queue never sends a request
 * twice: it drops a lost one, and the node repeats it. All times are monotonic (ms).
 */
export class FileQueue<Waiter> {
  readonly #entries = new Map<string, Entry<Waiter>>();

  /** Adds a request, which the service gets only after {@link admit}. Returns the waiter that is turned away or replaced, if there is one. */
  add(request: RelayedRequest, bytes: number, waiter: Waiter, now: number): Waiter | undefined {
    const known = this.#entries.get(request.id);
    if (known !== undefined) {
      const replaced = known.waiter;
      Object.assign(known, { waiter, askedAt: now });
      return replaced;
    }
    const all = [...this.#entries.values()];
    const own = all.filter((entry) => entry.request.node === request.node);
    if (!hasRoom(all, bytes, fileQueueLimits.job) || !hasRoom(own, bytes, fileQueueLimits.node)) return waiter;
    this.#entries.set(request.id, { request, bytes, waiter, stage: 'unchecked', askedAt: now, confirmedAt: now });
    return undefined;
  }

  /** Lets the service take exactly this request. Another one can have got its ID while its attempt was checked. */
  admit(request: RelayedRequest): void {
    const entry = this.#entries.get(request.id);
    if (entry?.request === request) entry.stage = 'ready';
  }

  /** Drops a request whose check has failed, and returns its waiter. */
  refuse(request: RelayedRequest): Waiter[] {
    return this.#drop((entry) => entry.request === request);
  }

  /** Returns the next requests for the service, oldest first. */
  take(now: number): RelayedRequest[] {
    const taken: RelayedRequest[] = [];
    let bytes = 0;
    for (const entry of this.#entries.values()) {
      if (entry.stage !== 'ready' || bytes >= fileQueueLimits.responseBytes) continue;
      Object.assign(entry, { stage: 'taken', confirmedAt: now });
      taken.push(entry.request);
      bytes += entry.bytes;
    }
    return taken;
  }

  /** Handles the body of a poll. A waiter without a reply must repeat its request. */
  settle({ replies, working, isFirst }: FilePoll, now: number): (readonly [Waiter, FileReply?])[] {
    const answered = replies.flatMap(({ id, reply }) => {
      const entry = this.#entries.get(id);
      if (entry === undefined || entry.stage === 'unchecked') return [];
      this.#entries.delete(id);
      return [[entry.waiter, reply] as const];
    });
    const confirmed = new Set(working);
    for (const [id, entry] of this.#entries) if (entry.stage === 'taken' && confirmed.has(id)) entry.confirmedAt = now;
    const lost = this.#drop(({ stage, request }) => isFirst && stage === 'taken' && !confirmed.has(request.id));
    return [...answered, ...lost.map((waiter) => [waiter] as const)];
  }

  /** Drops the requests that the service or their node has neglected, and returns their waiters. */
  expire(now: number): Waiter[] {
    const { takeMs, silenceMs } = fileQueueLimits;
    return this.#drop(
      ({ stage, askedAt, confirmedAt }) =>
        now - askedAt >= silenceMs || now - confirmedAt >= (stage === 'taken' ? silenceMs : takeMs),
    );
  }

  #drop(isDropped: (entry: Entry<Waiter>) => boolean): Waiter[] {
    const dropped = [...this.#entries.values()].filter(isDropped);
    for (const { request } of dropped) this.#entries.delete(request.id);
    return dropped.map(({ waiter }) => waiter);
  }
}

const hasRoom = (
  entries: readonly { readonly bytes: number }[],
  bytes: number,
  limit: { readonly requests: number; readonly bytes: number },
): boolean =>
  entries.length < limit.requests && entries.reduce((sum, entry) => sum + entry.bytes, bytes) <= limit.bytes;

import {
  type AttemptRef,
  type FilePoll,
  type RelayedRequest,
  type ReplyOf,
  fileRelayLimits,
  type relayFileRequest,
} from '@das/contracts';
import { type Clock, type NodeId, deleteOldest } from '@das/kernel';
import { FileQueue } from '../core/file-queue.js';

/** The reply of the relay to a node. */
export type Outcome = ReplyOf<typeof relayFileRequest>;

/** The requests of an attempt share one check for this time (ms). */
const trustMs = 1_000;
const checksMax = 4_096;
/** A service has one waiting poll. Further polls belong to broken connections. */
const waitingPollsMax = 4;

/** Connects the nodes of one job with its file service. */
export class FileChannel {
  readonly #queue = new FileQueue<(outcome: Outcome) => void>();
  readonly #checks = new Map<string, { readonly node: Promise<NodeId | undefined>; readonly at: number }>();
  readonly #polls: ((requests: RelayedRequest[]) => void)[] = [];
  #isClosed = false;

  /** `findLiveNode` returns the node of an attempt if the attempt may use the files of its job. */
  constructor(
    private readonly clock: Clock,
    private readonly findLiveNode: (attempt: AttemptRef) => Promise<NodeId | undefined>,
  ) {}

  /** Resolves when the service has answered, or the request is dropped. `bytes` is its size. */
  ask(given: RelayedRequest, bytes: number): Promise<Outcome> {
    // With the name in the ID, no node can wait for the reply to another one.
    const request = { ...given, id: `${given.node} ${given.id}` };
    return new Promise((resolve) => {
      const displaced = this.#queue.add(request, bytes, resolve, this.clock.monotonic());
      if (displaced === undefined) void this.#check(request);
      else displaced({ outcome: 'again' });
    });
  }

  /** Delivers the replies of the service, and returns its next requests. `gone` aborts when the service disconnects. */
  async poll(poll: FilePoll, gone?: AbortSignal): Promise<RelayedRequest[]> {
    for (const [resolve, reply] of this.#queue.settle(poll, this.clock.monotonic()))
      resolve(reply === undefined ? { outcome: 'again' } : { outcome: 'answered', reply });
    if (this.#isClosed || gone?.aborted === true) return [];
    const requests = this.#queue.take(this.clock.monotonic());
    return requests.length > 0 || !poll.waits ? requests : this.#waitForRequests(gone);
  }

  /** Lets the nodes repeat the requests that are overdue at `now` (monotonic ms). */
  expire(now: number): void {
    for (const resolve of this.#queue.expire(now)) resolve({ outcome: 'again' });
  }

  /** Completes all waiting requests and polls. */
  close(): void {
    this.#isClosed = true;
    this.expire(Infinity);
    for (const finish of this.#polls.splice(0)) finish([]);
  }

  async #check(request: RelayedRequest): Promise<void> {
    // While the store is unavailable, the node repeats its request.
    const outcome = await this.#findNode(request).then(
      (node) => (node === request.node ? undefined : ('staleAttempt' as const)),
      () => 'again' as const,
    );
    if (outcome !== undefined) return this.#queue.refuse(request).forEach((resolve) => resolve({ outcome }));
    this.#queue.admit(request);
    const requests = this.#polls.length > 0 ? this.#queue.take(this.clock.monotonic()) : [];
    if (requests.length > 0) this.#polls.at(-1)?.(requests);
  }

  /** `apply` changes the files of the submitter, so it always gets a new check. */
  #findNode({ attempt, request }: RelayedRequest): Promise<NodeId | undefined> {
    const [key, now] = [`${attempt.generation} ${attempt.part} ${attempt.attempt}`, this.clock.monotonic()];
    const known = this.#checks.get(key);
    if (known !== undefined && now - known.at < trustMs && request.ask !== 'apply') return known.node;
    const node = this.findLiveNode(attempt);
    deleteOldest(this.#checks.set(key, { node, at: now }), checksMax);
    return node;
  }

  #waitForRequests(gone: AbortSignal | undefined): Promise<RelayedRequest[]> {
    if (this.#polls.length >= waitingPollsMax) this.#polls[0]?.([]);
    return new Promise((resolve) => {
      const giveUp = (): void => finish([]);
      const cancel = this.clock.callAfter(fileRelayLimits.pollMs, giveUp);
      const finish = (requests: RelayedRequest[]): void => {
        cancel();
        gone?.removeEventListener('abort', giveUp);
        if (this.#polls.includes(finish)) this.#polls.splice(this.#polls.indexOf(finish), 1);
        resolve(requests);
      };
      gone?.addEventListener('abort', giveUp);
      this.#polls.push(finish);
    });
  }
}

import { api } from '@das/contracts';
import type { Cancel, Clock } from '@das/kernel';
import { selectAddresses } from './addresses.js';
import { type Reply, readErrorText } from './body.js';
import { type HttpInit, Client, joinUrl } from './client.js';
import { NoClusterError, ProblemError, describeError, explainCertificateError, parseProblem } from './errors.js';
import { callAfterSilence, responseTimeoutMs, watchNode } from './node-watch.js';
import { selectLimits } from './request-limits.js';

/** Maximum time for retries while no node responds (ms). It is long enough for a node to restart. */
const failoverMs = 30_000;
/** The same time if a node has replied with 503 (ms). It is long enough for a standby of the database to replace a lost primary. */
const unavailableMs = 60_000;
const roundPauseMs = 500;
/** A node counts as live for this time after a response (ms). */
const liveMs = 1_000;
/** Maximum number of nodes that a client remembers. */
const urlsMax = 64;

interface ClusterAddress {
  readonly urls: readonly string[];
  readonly token: string | undefined;
  /** The CA with which {@link ClusterClient.request} of a subclass verifies the nodes. */
  readonly ca?: string | undefined;
}

/** Sends requests to one node of a cluster. If that node is unavailable, sends them to the next node. */
export class ClusterClient extends Client<Reply> {
  readonly #urls: string[];
  #at = 0;
  readonly #waits = new Set<{ readonly untilMs: number }>();

  constructor(
    private readonly cluster: ClusterAddress,
    readonly clock: Clock,
    /** Prints a note for the user. */
    readonly note: (message: string) => void = () => undefined,
  ) {
    super();
    this.#urls = [...cluster.urls];
  }

  get urls(): readonly string[] {
    return this.#urls;
  }
  /** URL of the node that gets the next request. */
  get current(): string {
    const url = this.#urls[this.#at];
    if (url === undefined) throw this.createNoClusterError('the list of nodes is empty');
    return url;
  }
  get headers(): Record<string, string> {
    const { token } = this.cluster;
    return token === undefined ? {} : { authorization: `Bearer ${token}` };
  }

  /**
   * If the node does not respond, sends the same request to another node. So the request must be idempotent.
   * @throws ProblemError, NoClusterError.
   */
  protected async send(target: string, init: HttpInit): Promise<Reply> {
    let began = this.clock.monotonic();
    const first = this.current;
    let refused: NoClusterError | undefined;
    let limitMs = failoverMs;
    for (let tries = 1; ; tries++) {
      const url = this.current;
      const allTried = tries % this.#urls.length === 0;
      try {
        // The last node of a round is the only hope, unless another one has replied with 503.
        const isLastHope = allTried && (limitMs === failoverMs || this.#urls.length === 1);
        const response = await this.#sendOnce(url, target, init, isLastHope);
        this.#reportNode(first);
        this.#succeededAt = this.clock.monotonic();
        return response;
      } catch (thrown) {
        init.signal?.throwIfAborted();
        if (thrown instanceof ProblemError && thrown.problem.status !== 503) throw thrown;
        if (thrown instanceof ProblemError) limitMs = unavailableMs;
        if (tries === 1 && selectLimits(init).retriesBegin === 'atFirstFailure') began = this.clock.monotonic();
        refused ??= explainCertificateError(url, thrown);
        if (allTried) this.#checkRetry(thrown, began, limitMs, refused);
        this.leaveNode(url);
        if (allTried) await Promise.all([this.pause(roundPauseMs), this.findMovedNodes()]);
      }
    }
  }

  /**
   * Lets requests outlast an outage until the time `untilMs` (ms since 1970, or Infinity). A job survives a reboot, so a caller that waits for
   * it should too. Returns a function that restores the usual limit.
   */
  retryUntil(untilMs: number): Cancel {
    const wait = { untilMs };
    this.#waits.add(wait);
    return () => void this.#waits.delete(wait);
  }

  /** Sends one HTTP request, without the token and without retries. All requests of this client use it. Follows no redirects. */
  request(url: string, init: HttpInit): Promise<Reply> {
    return fetch(url, { ...init, redirect: 'manual' });
  }

  /** Selects the node after `url` for later requests, unless a concurrent request has already left `url`. */
  leaveNode(url: string): void {
    if (url === this.current) this.#at = (this.#at + 1) % this.#urls.length;
  }

  /**
   * Like {@link leaveNode}, but prints a note if it selects a different node, for example `http://a does not respond; switching to
   * http://b`. In this note, `reason` is the text `does not respond`.
   */
  switchNode(reason: string, from = this.current): void {
    if (from !== this.current) return;
    this.leaveNode(from);
    if (this.current !== from) this.note(`${from} ${reason}; switching to ${this.current}`);
  }

  /** Creates an error from the response of a node. */
  createError(status: number, text: string): ProblemError {
    return new ProblemError(parseProblem(status, text));
  }

  /** Creates the error for a cluster in which no node has ever responded. */
  protected createNoClusterError(reason: string): NoClusterError {
    return new NoClusterError(`no cluster at [${this.#urls.join(', ')}] (${reason})`);
  }

  /** Called while no node responds. A subclass with a source of addresses reads it again, and calls {@link replaceUrls}. Never rejects. */
  protected findMovedNodes(): Promise<void> {
    return Promise.resolve();
  }

  /** Forgets the addresses `old`, and sends the next request to the first of `fresh`, which must not be empty. */
  protected replaceUrls(old: readonly string[], fresh: readonly string[]): void {
    const kept = this.#urls.filter((url) => !old.includes(url) && !fresh.includes(url));
    this.#urls.splice(0, Infinity, ...fresh, ...kept);
    this.#at = 0;
  }

  pause(ms: number): Promise<void> {
    return new Promise((resolve) => void this.clock.callAfter(ms, resolve));
  }

  /** Reads the addresses of the other nodes, so that requests can go to them if the current node becomes unavailable. */
  async learn(signal?: AbortSignal): Promise<void> {
    const { nodes } = await this.call(api.listNodes, {}, { signal }).catch(() => ({ nodes: [] }));
    const announced = nodes.flatMap(({ restUrl, state }) => (state === 'alive' ? (restUrl ?? []) : []));
    for (const url of selectAddresses(this.cluster.urls, announced, this.cluster.ca !== undefined))
      if (!this.#urls.includes(url) && this.#urls.length < urlsMax) this.#urls.push(url);
  }

  /** Whether the only node has just responded, so that a check could neither select another one nor learn anything. */
  get isOnlyNodeLive(): boolean {
    return this.#urls.length === 1 && this.clock.monotonic() - this.#succeededAt < liveMs;
  }

  #succeededAt = -Infinity;
  #hasResponded = false;
  #searching = false;

  /**
   * Called after a request has failed on every known node. Prints a note before the first retry.
   * @throws an error if the request must not be retried, because no node has ever responded or the time for retries has expired.
   */
  #checkRetry(thrown: unknown, began: number, limitMs: number, refused: NoClusterError | undefined): void {
    const reason = thrown instanceof ProblemError ? thrown.message : describeError(thrown);
    // If no node has ever responded, there is probably no cluster. Retries would only delay the error.
    if (!this.#hasResponded)
      throw thrown instanceof ProblemError ? thrown : (refused ?? this.createNoClusterError(reason));
    // Waiting does not repair a certificate.
    const keepsWaiting = refused === undefined && [...this.#waits].some(({ untilMs }) => this.clock.now() < untilMs);
    const waitedMs = this.clock.monotonic() - began;
    if (waitedMs >= limitMs && !keepsWaiting) {
      const tried = `no node responded for ${Math.floor(waitedMs / 1000)} s (${this.#urls.join(', ')}: ${reason})`;
      throw thrown instanceof ProblemError
        ? thrown
        : (refused ?? new NoClusterError(`lost the connection to the cluster: ${tried}`));
    }
    const next = keepsWaiting ? 'waiting until the cluster is back' : `retrying for up to ${limitMs / 1000} s`;
    if (!this.#searching) this.note(`no node responds (${reason}); ${next}`);
    this.#searching = true;
  }

  #reportNode(first: string): void {
    if (this.#searching) this.note(`${this.current} responds`);
    else if (this.current !== first) this.note(`${first} does not respond; switching to ${this.current}`);
    this.#searching = false;
  }

  /** Unless the node at `url` is the last hope, the request may leave it early for a node that responds. */
  async #sendOnce(url: string, target: string, init: HttpInit, isLastHope: boolean): Promise<Reply> {
    const { timeoutMs, watchesLastNode, patienceMs } = selectLimits(init);
    const late = new AbortController();
    const giveUp = (afterMs: number): void => late.abort(new Error(`no response within ${afterMs / 1000} s`));
    const cancel = callAfterSilence(this.clock, timeoutMs, () => giveUp(timeoutMs));
    const onLost = (hasOther: boolean): void => (hasOther ? late.abort() : giveUp(responseTimeoutMs));
    const unwatch = !isLastHope || watchesLastNode ? watchNode(this, url, onLost, patienceMs) : undefined;
    try {
      const headers = { ...this.headers, ...init.headers };
      const response = await this.request(joinUrl(url, target), {
        ...init,
        headers,
        signal: AbortSignal.any([late.signal, ...(init.signal ? [init.signal] : [])]),
      });
      this.#hasResponded = true;
      if (!response.ok) throw this.createError(response.status, await readErrorText(response));
      return response;
    } finally {
      cancel();
      unwatch?.();
    }
  }
}

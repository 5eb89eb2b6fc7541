import { type FilePoll, type FilePollReply, rendezvousLimits } from '@das/contracts';
import type { Clock, NodeId } from '@das/kernel';
import type { ConnectionPair } from './connection-pair.js';

type Offer = FilePollReply['offers'][number];

/** The file service of one job, as its rendezvous knows it, and its streams. A node has at most one stream. */
export class ServedJob {
  readonly streams = new Map<NodeId, ConnectionPair>();
  /** The body of the latest poll. */
  service: FilePoll = {};
  /** The monotonic time of the latest poll (ms). */
  #polledAt = -Infinity;
  readonly #offers = new Map<NodeId, Offer>();
  /** Ends each waiting poll. */
  readonly #polls = new Map<FilePoll, () => void>();

  /** `workspace` is the hash of the key that the service must present. */
  constructor(
    private readonly clock: Clock,
    readonly workspace: string | undefined,
  ) {}

  /** Whether the service has stopped polling. */
  get isSilent(): boolean {
    return this.clock.monotonic() - this.#polledAt >= 2 * rendezvousLimits.pollMs;
  }

  /**
   * Waits until a node wants a stream. The newest poll gets the offers, because the connection of an older one is probably broken.
   * Each poll waits for its full time, so that two clients cannot spin.
   */
  async poll(service: FilePoll, gone?: AbortSignal): Promise<FilePollReply> {
    if (service.publicKey !== this.service.publicKey) this.#offers.clear();
    this.service = service;
    this.#polledAt = this.clock.monotonic();
    if (this.#offers.size === 0) await this.#waitForNode(service, gone);
    if (this.service !== service || gone?.aborted === true) return { offers: [] };
    const offers = [...this.#offers.values()];
    this.#offers.clear();
    return { offers };
  }

  /** Reports to the service that a node wants a stream. */
  announce(offer: Offer): void {
    this.#offers.set(offer.node, offer);
    this.#polls.get(this.service)?.();
  }

  close(): void {
    for (const stream of this.streams.values()) stream.close();
    for (const wake of this.#polls.values()) wake();
  }

  #waitForNode(service: FilePoll, gone: AbortSignal | undefined): Promise<void> {
    return new Promise<void>((resolve) => {
      const wake = (): void => {
        cancel();
        gone?.removeEventListener('abort', wake);
        this.#polls.delete(service);
        resolve();
      };
      const cancel = this.clock.callAfter(rendezvousLimits.pollMs, wake);
      gone?.addEventListener('abort', wake);
      this.#polls.set(service, wake);
    });
  }
}

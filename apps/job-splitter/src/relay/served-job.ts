import { type FilePoll, type FilePollReply, fileRelayLimits } from '@das/contracts';
import type { Clock, NodeId } from '@das/kernel';
import type { Junction } from './junction.js';

type Offer = FilePollReply['offers'][number];

/** The file service of one job, as its relay knows it, and its streams. A node has at most one stream. */
export class ServedJob {
  readonly streams = new Map<NodeId, Junction>();
  /** The body of the latest poll. */
  service: FilePoll = {};
  /** The monotonic time of the latest poll (ms). */
  polledAt = 0;
  readonly #offers = new Map<NodeId, Offer>();
  #isWanted = false;
  #wake: (() => void) | undefined;

  /** `workspace` is the hash of the key that the service must present. */
  constructor(
    private readonly clock: Clock,
    readonly workspace: string | undefined,
  ) {}

  /** Waits until a node wants a stream. A new poll ends the previous one, whose connection is probably broken. */
  async poll(service: FilePoll, gone?: AbortSignal): Promise<FilePollReply> {
    if (service.publicKey !== this.service.publicKey) this.#offers.clear();
    [this.service, this.polledAt] = [service, this.clock.monotonic()];
    this.#wake?.();
    const isReplaced = !this.#isWanted && (await this.#waitForNode(gone));
    if (isReplaced || gone?.aborted === true) return { isWanted: false, offers: [] };
    const reply = { isWanted: this.#isWanted, offers: [...this.#offers.values()] };
    this.#isWanted = false;
    this.#offers.clear();
    return reply;
  }

  /** Reports to the service that a node wants a stream. */
  announce(offer?: Offer): void {
    if (offer !== undefined) this.#offers.set(offer.node, offer);
    this.#isWanted = true;
    this.#wake?.();
  }

  close(): void {
    for (const stream of this.streams.values()) stream.close();
    this.#wake?.();
  }

  /** Returns whether another poll has arrived. */
  async #waitForNode(gone: AbortSignal | undefined): Promise<boolean> {
    const { service } = this;
    await new Promise<void>((resolve) => {
      const wake = (): void => {
        cancel();
        gone?.removeEventListener('abort', wake);
        resolve();
      };
      const cancel = this.clock.callAfter(fileRelayLimits.pollMs, wake);
      gone?.addEventListener('abort', wake);
      this.#wake = wake;
    });
    return this.service !== service;
  }
}

import type { GossipFrame } from '@das/contracts';
import type { Address, Cancel, Clock, Stream, StreamHandler } from '@das/memberlist';
import { membershipLimits } from '../limits.js';

type Position = Pick<NonNullable<GossipFrame['stream']>, 'index' | 'end'>;

interface StreamOwner {
  readonly clock: Clock;
  send(bytes: Uint8Array, position: Position): void;
  /** Called once, when the stream has ended for any reason. */
  release(): void;
}

/** One end of a stream over the bus. The bus keeps the order of frames, but may lose some. The stream then fails, and gossip tries again. */
export class BusStream implements Stream {
  handler: StreamHandler | undefined;
  #sent = 0;
  #received = 0;
  #isOpen = true;
  #cancelExpiry: Cancel = () => undefined;

  constructor(
    readonly remote: Address,
    private readonly owner: StreamOwner,
  ) {
    this.#renew();
  }

  send(bytes: Uint8Array): void {
    const { busFrameBytesMax } = membershipLimits;
    for (let at = 0; this.#isOpen && at < bytes.length; at += busFrameBytesMax)
      this.owner.send(bytes.subarray(at, at + busFrameBytesMax), { index: this.#sent++, end: false });
  }

  close(): void {
    if (this.#release()) this.owner.send(new Uint8Array(), { index: this.#sent, end: true });
  }

  /** The stream queues nothing, so this is the same as {@link close}. */
  abort(): void {
    this.close();
  }

  /** Handles a frame of the other end. */
  receive(bytes: Uint8Array, { index, end }: Position): void {
    if (index !== this.#received++) return this.#fail('the message bus lost a part of the stream');
    this.#renew();
    if (!end) this.handler?.onData(bytes);
    else if (this.#release()) this.handler?.onClosed({});
  }

  /** Lets the stream fail after `delayMs`, unless the next frame arrives before. */
  failAfter(delayMs: number, reason: string): void {
    const { clock } = this.owner;
    this.#cancelExpiry();
    this.#cancelExpiry = clock.callAt(clock.now() + delayMs, () => this.#fail(reason));
  }

  #fail(reason: string): void {
    this.close();
    this.handler?.onClosed({ reason });
  }

  #renew(): void {
    this.failAfter(membershipLimits.busStreamIdleMs, 'the stream over the message bus expired');
  }

  #release(): boolean {
    if (!this.#isOpen) return false;
    this.#isOpen = false;
    this.#cancelExpiry();
    this.owner.release();
    return true;
  }
}

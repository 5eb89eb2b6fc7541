import { type OutputPiece, outputPiecesMax } from '@das/contracts';
import { type Cancel, type Clock, withTimeout } from '@das/kernel';

/** Time for which pieces are collected for one event (ms). */
const collectMs = 100;
/** Size of the pieces at which an event is sent at once, and the maximum size of a piece (bytes). */
const eventBytes = 256 * 1024;
/** Time for which the events may delay a command (ms). */
const delayMsMax = 2_000;

/**
 * Sends the output of running items as events. The results contain the same bytes, so a lost event only delays them. After a loss, nothing
 * more is sent, because a client could not continue behind the gap.
 */
export class LiveOutput {
  #pieces: OutputPiece[] = [];
  #bytes = 0;
  #timer: Cancel | undefined;
  #sending: Promise<void> = Promise.resolve();
  #isBroken = false;

  constructor(
    private readonly clock: Clock,
    private readonly send: (pieces: OutputPiece[]) => Promise<void>,
  ) {}

  /** If this returns a promise, the command must wait for it. */
  add({ from, ...piece }: Omit<OutputPiece, 'base64'>, bytes: Uint8Array): void | Promise<void> {
    if (this.#isBroken) return;
    const before = this.#sending;
    for (let at = 0; at < bytes.length; at += eventBytes) {
      const data = Buffer.from(bytes.subarray(at, at + eventBytes));
      this.#pieces.push({ ...piece, from: from + at, base64: data.toString('base64') });
      if ((this.#bytes += data.length) >= eventBytes || this.#pieces.length === outputPiecesMax) this.flush();
    }
    if (this.#pieces.length > 0) this.#timer ??= this.clock.callAfter(collectMs, () => this.flush());
    if (this.#sending !== before) return this.#waitForEvents();
  }

  /** Sends the collected pieces now. */
  flush(): void {
    const pieces = this.#pieces;
    this.#timer?.();
    this.#pieces = [];
    this.#bytes = 0;
    this.#timer = undefined;
    if (pieces.length === 0) return;
    this.#sending = this.#sending
      .then(() => (this.#isBroken ? undefined : this.send(pieces)))
      .catch(() => {
        this.#isBroken = true;
      });
  }

  #waitForEvents(): Promise<void> {
    return withTimeout(this.clock, delayMsMax, this.#sending, () => {
      this.#isBroken = true;
    });
  }
}

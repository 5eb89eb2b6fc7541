import type { JobAttempt } from '@das/contracts';
import { type FileReply, type FileRequest, fileReplySchema } from '@das/contracts/file-protocol';
import type { Clock } from '@das/kernel';
import { type Frame, FrameError } from '@das/file-service';
import { LinkMeter } from '../core/link-meter.js';

interface OpenRequest {
  readonly message: FileRequest & { readonly id: number; readonly attempt: JobAttempt | undefined };
  readonly resolve: (reply: FileReply) => void;
  readonly reject: (error: unknown) => void;
  sentAt: number;
}

type Send = (message: object) => void;

/** The requests of a job that have no reply yet. Each is idempotent, so a new stream gets all of them again, in their order. */
export class OpenRequests {
  readonly meter = new LinkMeter();
  readonly #requests = new Map<number, OpenRequest>();
  #ids = 0;

  constructor(private readonly clock: Clock) {}

  get isEmpty(): boolean {
    return this.#requests.size === 0;
  }

  /** Without `send`, the request waits for {@link sendAll}. */
  add(request: FileRequest, attempt: JobAttempt | undefined, send: Send | undefined): Promise<FileReply> {
    return new Promise((resolve, reject) => {
      const open = { message: { ...request, id: (this.#ids += 1), attempt }, resolve, reject, sentAt: 0 };
      this.#requests.set(open.message.id, open);
      if (send !== undefined) this.#send(open, send);
    });
  }

  sendAll(send: Send): void {
    for (const open of this.#requests.values()) this.#send(open, send);
  }

  /** @throws FrameError if the frame is no reply. */
  accept({ message, bytes }: Frame, receivedMs: number): void {
    const id = message['id'];
    const reply = fileReplySchema.safeParse(message).data;
    if (typeof id !== 'number' || id > this.#ids || reply === undefined)
      throw new FrameError('a reply does not fit its schema');
    const open = this.#requests.get(id);
    if (open === undefined) return;
    this.#requests.delete(id);
    this.meter.addReply(bytes, this.clock.monotonic() - open.sentAt, receivedMs);
    open.resolve(reply);
  }

  resolveAll(reply: FileReply): void {
    for (const { resolve } of this.#requests.values()) resolve(reply);
    this.#requests.clear();
  }

  /** Rejects the requests of one attempt, or all. */
  reject(error: Error, attempt?: JobAttempt): void {
    for (const [id, { message, reject }] of this.#requests)
      if ((attempt ?? message.attempt) === message.attempt && this.#requests.delete(id)) reject(error);
  }

  #send(open: OpenRequest, send: Send): void {
    open.sentAt = this.clock.monotonic();
    try {
      send(open.message);
    } catch (error) {
      this.#requests.delete(open.message.id);
      open.reject(error);
    }
  }
}

import type { Duplex } from 'node:stream';
import { type JobAttempt, jobAttemptSchema } from '@das/contracts';
import { type FileReply, type FileRequest, fileRequestSchema } from '@das/contracts/file-protocol';
import type { Clock } from '@das/kernel';
import { freeMemory } from '@das/platform/basics';
import { z } from 'zod';
import { FrameSocket, heartbeatMs } from './frame-socket.js';
import { type Frame, FrameError } from './frames.js';

/** Beyond one of these limits, the service reads no further request of the node. */
const openMax = { requests: 64, bytes: 16 * 1024 * 1024, unsentBytes: 1024 * 1024 };

const envelopeSchema = z.object({ id: z.int().min(0), attempt: jobAttemptSchema.optional() });

/** A request that has passed its schema. The node only claims its attempt. */
interface StreamCall {
  readonly attempt: JobAttempt | undefined;
  readonly request: FileRequest;
}

/** Answers the requests of one node. They overlap, and each reply has the ID of its request. */
export class StreamServer {
  /** Resolves when the stream has ended, with the reason if a frame was refused. */
  readonly closed: Promise<string | undefined>;
  readonly #socket: FrameSocket;
  readonly #open = { requests: 0, bytes: 0 };

  /** `answer` never rejects, and keeps no content of a request or a reply. It should not return a promise for a read, because a promise hides the size of its reply. */
  constructor(
    socket: Duplex,
    clock: Clock,
    private readonly answer: (call: StreamCall) => FileReply | Promise<FileReply>,
  ) {
    const { promise, resolve: onClose } = Promise.withResolvers<string | undefined>();
    const cancelHeartbeats = clock.callEvery(heartbeatMs, () => this.#socket.sendHeartbeat());
    this.closed = promise.finally(cancelHeartbeats);
    const canRead = (): boolean => this.#hasRoom();
    this.#socket = new FrameSocket(socket, clock, { onClose, canRead, onFrame: (frame) => this.#take(frame) });
  }

  /** See {@link FrameSocket.moveTo}. */
  moveTo(session: Duplex): void {
    this.#socket.moveTo(session);
  }

  close(): void {
    this.#socket.close();
  }

  #hasRoom(): boolean {
    const { requests, bytes } = this.#open;
    return requests < openMax.requests && bytes < openMax.bytes && this.#socket.unsentBytes < openMax.unsentBytes;
  }

  #take({ message, bytes, body }: Frame): void {
    const envelope = envelopeSchema.safeParse(message).data;
    const request = fileRequestSchema.safeParse(message).data;
    if (envelope === undefined || request === undefined) throw new FrameError('a request does not fit its schema');
    const reply = this.answer({ attempt: envelope.attempt, request });
    if (!('then' in reply)) return this.#send(envelope.id, reply);
    this.#count(1, bytes);
    void reply.then((later) => {
      this.#count(-1, -bytes);
      freeMemory([body]);
      this.#send(envelope.id, later);
      this.#socket.read();
    });
  }

  #count(requests: number, bytes: number): void {
    this.#open.requests += requests;
    this.#open.bytes += bytes;
  }

  #send(id: number, reply: FileReply): void {
    try {
      this.#socket.send({ ...reply, id }, freeMemory);
    } catch {
      const fallback = { kind: 'unsupported', detail: 'needs an answer that is too large' } as const;
      this.#socket.send({ answer: 'refused', refusal: fallback, id });
    }
  }
}

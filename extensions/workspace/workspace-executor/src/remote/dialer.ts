import { type Socket, connect } from 'node:net';
import type { Duplex } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import { type AttemptRef, type JobSpec, type ReplyOf, filesServed, openFileStream } from '@das/contracts';
import { type Cancel, type NodeId, getErrorMessage } from '@das/kernel';
import { type ServiceBus, listen } from '@das/messaging';
import { dialUpgrade, getTunnelSocket } from '@das/platform/basics';
import { StreamKey, acceptSession } from '@das/file-service';

/** A rendezvous that has lost its power never replies, but another one takes over (ms). */
const replyMs = 4_000;

type Outcome = ReplyOf<typeof openFileStream>;
/** `problem` is the reason for an error message. `session` is a faster way for the stream, which may come later. */
export type Dialing =
  | Exclude<Outcome, { readonly outcome: 'offered' }>
  | { readonly outcome: 'opened'; readonly socket: Duplex; readonly session?: Promise<Duplex | undefined> }
  | { readonly outcome: 'failed'; readonly problem: string };

/** The ways of this node to the API. Each failure selects the next one. */
export class ApiRoutes {
  #failures = 0;

  /** `joinedUrls` lead to any API node, which passes the connection on. With a `tunnelFolder`, only its socket is used. */
  constructor(
    private readonly joinedUrls: readonly string[],
    private readonly tunnelFolder: string | undefined,
  ) {}

  /** Returns the address to try for a rendezvous. */
  choose(rendezvousUrl: string): string {
    const urls = [...new Set([rendezvousUrl, ...this.joinedUrls])];
    return urls[this.#failures % urls.length]!;
  }

  /** Opens a stream at an address of {@link choose}. @throws like `dialUpgrade`. */
  dial(url: string): Promise<Socket> {
    const folder = this.tunnelFolder;
    if (folder === undefined) return dialUpgrade(url);
    // A tunnel ends at an API node with TLS, whose name is not verified.
    const target = `https://127.0.0.1${new URL(url).pathname}`;
    return dialUpgrade(target, undefined, async () => connect(getTunnelSocket(folder, 'api')));
  }

  /** Waits for the session that the file service opens if this node is a host of SSH. Never rejects. */
  async acceptSession(stream: TLSSocket): Promise<Duplex | undefined> {
    const folder = this.tunnelFolder;
    if (folder === undefined) return undefined;
    return acceptSession(stream, (name) => getTunnelSocket(folder, name)).catch(() => undefined);
  }

  reportFailure(): void {
    this.#failures += 1;
  }
}

/** Opens streams to the file service of one job, through the API node at which that service polls. Never throws. */
export class RendezvousDialer {
  /** Whether the service has ever been there. */
  hasReachedService = false;
  readonly close: Cancel;
  /** A client usually stays with the node that has received its submission. */
  #rendezvous: NodeId;
  /** The rendezvous of the latest stream. */
  #opened: NodeId | undefined;

  constructor(
    private readonly bus: Pick<ServiceBus, 'node' | 'connected' | 'request' | 'subscribe'>,
    private readonly routes: ApiRoutes,
    { job, contact }: Pick<JobSpec, 'job' | 'contact'>,
  ) {
    this.#rendezvous = contact;
    this.close = listen(
      bus,
      filesServed,
      ({ node }) => {
        this.#rendezvous = node;
        this.hasReachedService = true;
      },
      {
        key: job,
      },
    );
  }

  /** A node that is cut off knows nothing about the service. */
  get isCutOff(): boolean {
    return !this.bus.connected;
  }

  /** `attempt` proves that this node runs the job. */
  async dial(attempt: AttemptRef): Promise<Dialing> {
    const key = new StreamKey();
    const rendezvous = this.#rendezvous;
    const offer = await this.#ask(rendezvous, attempt, key.publicKey);
    if (offer.outcome !== 'offered') return offer;
    const url = this.routes.choose(offer.url);
    const socket = await this.routes.dial(`${url}${offer.target}`).catch(getErrorMessage);
    if (typeof socket === 'string') {
      this.routes.reportFailure();
      return { outcome: 'failed', problem: `${this.bus.node} cannot reach ${url} (${socket})` };
    }
    const secured = await key.secure(socket, offer.publicKey, 'node').catch(getErrorMessage);
    if (typeof secured === 'string')
      return { outcome: 'failed', problem: `it did not dial ${rendezvous} (${secured})` };
    this.hasReachedService = true;
    this.#opened = rendezvous;
    return { outcome: 'opened', socket: secured, session: this.routes.acceptSession(secured) };
  }

  /** Extends the lease of the open stream. */
  extend(attempt: AttemptRef): Promise<Outcome> {
    return this.#ask(this.#opened ?? this.#rendezvous, attempt);
  }

  async #ask(node: NodeId, attempt: AttemptRef, publicKey?: string): Promise<Outcome> {
    const options = { node, timeoutMs: replyMs, tryMs: replyMs, once: true };
    const reply = await this.bus
      .request(openFileStream, { node: this.bus.node, attempt, publicKey }, options)
      .catch(() => undefined);
    return reply?.body ?? { outcome: 'again' };
  }
}

import { type ClientRequest, type IncomingMessage, type RequestOptions, request } from 'node:http';
import type { Socket } from 'node:net';
import { type Clock, formatAddress } from '@das/kernel';
import { type Route, hopsMax, parseRouteLine } from './core/routes.js';
import { type Address, type Target, type Uplink, relayLimits } from './uplink.js';

const notRelay = 'not a relay (its reply is invalid)';
const silent = 'silent (no reply; a firewall may drop the packets)';
const reasonsByCode: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'refused (no relay listens on this port)',
  ECONNRESET: 'closed the connection',
  ENOTFOUND: 'unknown host name',
};

const describeError = ({ code = 'no error code' }: NodeJS.ErrnoException): string =>
  reasonsByCode[code] ?? (code.startsWith('HPE_') ? notRelay : `unreachable (${code})`);

/** A relay that `--via` names. Follows its route and opens tunnels through it. Nothing that it sends is trusted. */
export class Neighbour implements Uplink {
  route: Route | null = null;
  #reason = silent;
  #following: ClientRequest | undefined;
  #silentBeats = 0;
  #beatBytes = 0;
  #avoidedUntil = Number.NEGATIVE_INFINITY;
  readonly #tunnels = new Set<ClientRequest | Socket>();

  constructor(
    private readonly address: Address,
    private readonly clock: Clock,
    private readonly onChange: () => void,
  ) {}

  get isFailing(): boolean {
    return this.clock.monotonic() < this.#avoidedUntil;
  }

  check(): void {
    this.#beatBytes = 0;
    this.#silentBeats += 1;
    if (this.#following && this.#silentBeats > relayLimits.silentBeats) this.#lose(silent);
    if (!this.#following) this.#follow();
  }

  async open(via: Route, target: Target): Promise<Socket> {
    const opening = this.#send({ method: 'CONNECT', path: target, headers: { via: via.join(', ') } });
    const cancel = this.clock.callAfter(relayLimits.openMs, () => opening.destroy());
    this.#tunnels.add(opening);
    try {
      const socket = await waitForTunnel(opening);
      this.#tunnels.add(socket.once('close', () => this.#tunnels.delete(socket)));
      return socket;
    } catch (error) {
      // Strangers can request tunnels to the API, so their failure must not change the route to the broker.
      if (target === 'bus') this.#avoidedUntil = this.clock.monotonic() + relayLimits.avoidMs;
      throw error;
    } finally {
      cancel();
      this.#tunnels.delete(opening);
    }
  }

  describe(): string {
    const unusable = `no route (its route contains the name of this node, or has ${hopsMax} hops)`;
    return `${formatAddress(this.address.host, this.address.port)}: ${this.route ? unusable : this.#reason}`;
  }

  close(): void {
    this.#following?.destroy();
    this.#following = undefined;
    this.route = null;
    for (const tunnel of this.#tunnels) tunnel.destroy();
  }

  #send(options: RequestOptions): ClientRequest {
    return request({ ...this.address, ...options, agent: false, maxHeaderSize: relayLimits.lineBytes }).end();
  }

  #follow(): void {
    const following = this.#send({ path: '/v1/route' });
    this.#following = following;
    this.#silentBeats = 0;
    const lose = (reason: string): void => {
      if (this.#following === following) this.#lose(reason);
    };
    following.on('error', (error) => lose(describeError(error)));
    following.on('close', () => lose('closed the connection'));
    following.on('response', (response) => (response.statusCode === 200 ? this.#read(response, lose) : lose(notRelay)));
  }

  #read(response: IncomingMessage, lose: (reason: string) => void): void {
    let rest = '';
    response.setEncoding('latin1').on('data', (text: string) => {
      if (response.destroyed) return;
      const lines = (rest + text).split('\n');
      rest = lines.pop() ?? '';
      this.#beatBytes += text.length;
      if (rest.length > relayLimits.lineBytes || this.#beatBytes > relayLimits.beatBytes) return lose(notRelay);
      const line = lines.at(-1);
      if (line === undefined) return;
      const route = parseRouteLine(line);
      if (route === undefined) return lose(notRelay);
      this.route = route;
      this.#reason = 'no route (it reaches neither the broker nor a relay with a route)';
      this.#silentBeats = 0;
      this.onChange();
    });
  }

  #lose(reason: string): void {
    this.#reason = reason;
    this.close();
    this.onChange();
  }
}

function waitForTunnel(opening: ClientRequest): Promise<Socket> {
  return new Promise((resolve, reject) => {
    opening.on('error', reject);
    opening.on('connect', ({ statusCode }, socket, head) => {
      socket.on('error', () => socket.destroy());
      // The first bytes of the broker can arrive together with the response.
      if (statusCode === 200) socket.unshift(head);
      else socket.destroy();
      if (socket.destroyed) reject(new Error(`the neighbour replied with status ${statusCode}`));
      else resolve(socket);
    });
  });
}

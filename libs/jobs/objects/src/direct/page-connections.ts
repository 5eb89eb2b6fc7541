import type { IncomingMessage } from 'node:http';
import { Agent, type AgentOptions, request } from 'node:https';
import { isIP } from 'node:net';
import type { ConnectionOptions } from 'node:tls';
import type { PageAddress } from '@das/contracts';
import type { Clock } from '@das/kernel';
import pLimit from 'p-limit';
import { receivePage, tlsOptions } from './page-wire.js';

/** Number of pages that a service sends or receives at the same time. */
const pagesMax = 8;
/** A firewall may drop packets without a reply. Then the first page waits this long (ms). */
const connectMs = 2_000;
/** Time without any data after which a transfer counts as broken (ms). */
const silenceMs = 10_000;

/** The connections to one page server. The first failure of a connection closes all of them. */
export class PageConnections {
  readonly #limit = pLimit(pagesMax);
  readonly #agent: Agent;
  #failure: Error | undefined;
  /** Whether the server has ever responded. */
  hasWorked = false;

  constructor(
    readonly address: PageAddress,
    private readonly clock: Pick<Clock, 'callAfter'>,
  ) {
    const hosts = address.hosts.map((host) => ({ address: host, family: isIP(host) }));
    const options: AgentOptions & ConnectionOptions = {
      ...tlsOptions,
      keepAlive: true,
      // With a timeout, the agent closes an idle connection shortly before the server does.
      timeout: silenceMs,
      maxCachedSessions: 0,
      pskCallback: () => ({ identity: address.identity, psk: Buffer.from(address.secret, 'hex') }),
      // Node.js calls this function only if the server has sent a certificate instead of using the key.
      checkServerIdentity: () => new Error('the server does not know the key'),
      rejectUnauthorized: true,
      // Node.js tries these addresses one after the other.
      autoSelectFamily: true,
      lookup: (_name, _options, done) => process.nextTick(done, null, hosts),
    };
    this.#agent = new Agent(options);
  }

  /** Sends `raw` with `PUT`, or else a `GET`. Returns the status and the body. @throws Error if the connection fails. */
  send(query: object, raw?: Uint8Array): Promise<{ status: number | undefined; raw: Uint8Array }> {
    return this.#limit(async () => {
      try {
        if (this.#failure !== undefined) throw this.#failure;
        const response = await this.#request(query, raw);
        const body = await receivePage(response);
        this.hasWorked = true;
        return { status: response.statusCode, raw: body };
      } catch (error) {
        this.#failure ??= error as Error;
        this.#agent.destroy();
        throw this.#failure;
      }
    });
  }

  #request(query: object, raw: Uint8Array | undefined): Promise<IncomingMessage> {
    const path = `/pages?${new URLSearchParams({ ...query }).toString()}`;
    const method = raw === undefined ? 'GET' : 'PUT';
    return new Promise((resolve, reject) => {
      const sent = request({ agent: this.#agent, host: 'storage', port: this.address.port, method, path }, resolve);
      const abort = (): void => void sent.destroy(new Error('it does not respond'));
      sent.on('error', reject).on('timeout', abort).end(raw);
      sent.once('socket', (socket) => {
        if (!socket.connecting) return;
        const cancel = this.clock.callAfter(connectMs, abort);
        socket.once('connect', cancel).once('close', cancel);
      });
    });
  }
}

import { type PeerCertificate, checkServerIdentity } from 'node:tls';
import { isIP } from 'node:net';
import type { ConnectionOptions, NatsConnection, TlsOptions } from '@nats-io/transport-node';
import { busTlsName, formatInbox } from '@das/contracts';
import type { BusLog } from '../log.js';
import { signText } from './key-pair.js';
import { NatsMessageBus } from './nats-message-bus.js';
import { connect } from './strict-transport.js';

export interface NatsOptions {
  /** `nats://host:port`, or several URLs separated by commas, which are tried in order. If one of them is `tls://`, every connection requires TLS. */
  readonly url: string;
  /** Further URLs that a server has announced. They are not trusted. */
  readonly fallbackUrl?: string | undefined;
  readonly token?: string;
  /** Returns the current credential from the authority. If set, only the server with the certificate for the bus from this CA is accepted. */
  readonly getCredential?: () => { readonly natsJwt: string; readonly natsSeed: string; readonly ca: string };
  /** The server belongs to a loopback cluster on this machine. The credential needs no TLS, and clients with the token get replies. */
  readonly isLoopback?: boolean;
  /** Name of the connection in the monitoring of the NATS server: `<node>/<service>`. */
  readonly name: string;
  /** The node that uses the connection. `isVerified`: the server enforces the names of senders, so replies go only to their inboxes. */
  readonly sender?: { readonly node: string; readonly isVerified: boolean };
  /** Certificates. If set, TLS is required with any URL. */
  readonly tls?: TlsOptions;
  /** Unix socket that leads to the server. The client connects only to it, and TLS verifies the host of the first URL. */
  readonly tunnelPath?: string | undefined;
  /** Time limit for one try to connect (default: 10,000 ms). */
  readonly timeoutMs?: number;
  readonly log?: BusLog;
}

/**
 * Pause between two tries to reconnect (ms). The client library adds a random time of up to a fifth of this pause. So the clients of a
 * restarted server do not all reconnect at the same moment.
 */
const reconnectWaitMs = 200;
/**
 * A connection is closed after `maxPingOut` pings without a reply. `pingInterval` is in milliseconds. The client library counts pings, not
 * time, so a blocked event loop does not close the connection.
 * Frequent pings only help if there is another server to change to. With a single server, they would only use CPU time.
 */
const pings = {
  single: { pingInterval: 5_000, maxPingOut: 2 },
  cluster: { pingInterval: 1_000, maxPingOut: 3 },
} as const;

const tlsUrl = /(^|,)\s*tls:/;

const splitUrls = (urls = ''): string[] => urls.split(',').flatMap((url) => url.trim() || []);

/**
 * Accepts only a certificate for one of the given hosts. A server announces the others before TLS begins, so an attacker on the path can
 * add a host that has a valid certificate.
 */
function createIdentityCheck(urls: readonly string[]) {
  const hosts = urls.map((url) => getTlsName(url.includes('://') ? url : `tls://${url}`).host);
  return {
    checkServerIdentity(_host: string, certificate: PeerCertificate): Error | undefined {
      const errors = hosts.map((host) => checkServerIdentity(host, certificate));
      return errors.includes(undefined) ? undefined : errors[0];
    },
  };
}

/** The name of the server is fixed. So an address that an attacker announces before TLS begins leads to no other server. */
function toCredentialSettings({ getCredential, isLoopback }: NatsOptions): ConnectionOptions {
  if (getCredential === undefined) return {};
  const authenticator = (nonce = '') => {
    const { natsJwt, natsSeed } = getCredential();
    return { jwt: natsJwt, sig: signText(natsSeed, nonce) };
  };
  const tls = { ca: getCredential().ca, servername: busTlsName };
  return { tls: isLoopback ? null : tls, authenticator };
}

/**
 * Connects to NATS. If the connection is lost later, the client tries to reconnect until it succeeds.
 * @throws the client library's error if the server is unreachable or rejects the token.
 */
export async function connectNats(options: NatsOptions): Promise<NatsMessageBus> {
  // The client library ignores the scheme of the URL, so the option `tls` is set for `tls://`. The library then rejects a server without
  // TLS before it sends the token.
  const tls = options.tls ?? (tlsUrl.test(options.url) ? {} : undefined);
  const given = splitUrls(options.url);
  const servers = [...given, ...splitUrls(options.fallbackUrl)];
  const settings: ConnectionOptions = {
    servers,
    noRandomize: true,
    name: options.name,
    timeout: options.timeoutMs ?? 10_000,
    maxReconnectAttempts: -1,
    reconnectTimeWait: reconnectWaitMs,
    reconnectJitter: reconnectWaitMs / 5,
    ignoreAuthErrorAbort: true,
    // Without this option, the client library creates a stack trace for each request, which reduces the request rate by a third (measured).
    // The error messages of this adapter contain the subject, so they are useful without a stack trace.
    noAsyncTraces: true,
    ...(options.sender && { inboxPrefix: formatInbox('node', options.sender.node) }),
    ...(options.token === undefined ? {} : { token: options.token }),
    ...(tls === undefined ? {} : { tls: { ...tls, ...createIdentityCheck(given) } }),
    ...toCredentialSettings(options),
  };
  const toBus = (connection: NatsConnection) =>
    new NatsMessageBus(connection, options.log, options.sender?.isVerified, options.isLoopback);
  if (options.tunnelPath !== undefined) {
    // The library needs an address, but the transport never dials it.
    const tunnel = { servers: '127.0.0.1:1', path: options.tunnelPath, ignoreClusterUpdates: true };
    const name = !options.getCredential && tls && { tls: { ...tls, ...getTlsName(servers[0] ?? '') } };
    return toBus(await connect({ ...settings, ...pings.single, ...tunnel, ...name }));
  }
  if (servers.length === 1) {
    const connection = await connect({ ...settings, ...pings.single });
    if ((connection.info?.connect_urls?.length ?? 0) <= 1) return toBus(connection);
    // The server belongs to a cluster, and the pings of an open connection cannot be changed.
    await connection.close();
  }
  return toBus(await connect({ ...settings, ...pings.cluster }));
}

/** Returns the TLS options that verify the host of `url`, for a connection that reaches this host through a tunnel. */
function getTlsName(url: string): { readonly host: string; readonly servername: string } {
  const host = new URL(url).hostname.replace(/^\[|\]$/g, '');
  // TLS does not allow an IP address as the server name. Without a server name, Node.js verifies `host`.
  return { host, servername: isIP(host) === 0 ? host : '' };
}

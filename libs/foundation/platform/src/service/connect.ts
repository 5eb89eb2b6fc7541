import { type NodeCredential, limits } from '@das/contracts';
import { type Clock, getErrorMessage } from '@das/kernel';
import { type NatsMessageBus, type NatsOptions, connectNats } from '@das/messaging';
import { readFileSync } from 'node:fs';
import { createStartWait } from './start-wait.js';
import { type CommonConfig, loadTokens } from '../common-config.js';
import { ConfigError } from '../config.js';
import { type CredentialFile, joinAgainHint } from '../credentials/credential-file.js';
import type { Logger } from '../logging.js';
import { CredentialError, StartError, findClusterHint } from '../start-error.js';
import { getTunnelSocket } from '../http/tunnel-sockets.js';

/** Matches the error of a NATS server that rejects the token. In this case, the service does not try again to connect. */
const tokenRejected = /authorization|authentication(?! timeout)/i;
/**
 * Matches the error of a connection without TLS or without a trusted certificate. In this case, the service does not try again to connect.
 */
const notTrusted = /support 'tls'|certificate|altnames/i;

/** Unlike a timeout of the authentication, this error is about the credential itself. */
const credentialRejected = /authorization violation/i;
/** Number of refusals in a row after which a credential counts as revoked. A change of the permissions causes a single one. */
const refusalsMax = 5;

/**
 * Returns the URL, the token and the certificates of NATS from the settings. Every connection of a service uses them.
 * @throws ConfigError.
 */
export function readNatsOptions(config: CommonConfig, file?: CredentialFile): Omit<NatsOptions, 'name'> {
  const first = file?.current;
  const common = {
    url: config.DAS_NATS_URL,
    fallbackUrl: config.DAS_NATS_FALLBACK_URL,
    tunnelPath: config.DAS_TUNNEL_FOLDER && getTunnelSocket(config.DAS_TUNNEL_FOLDER, 'bus'),
    sender: { node: config.DAS_NODE, isVerified: first?.natsJwt !== undefined },
  };
  if (first?.natsJwt !== undefined)
    return {
      ...common,
      isLoopback: config.DAS_LOOPBACK === 'true',
      getCredential: () => ({ natsJwt: '', ...(file?.current ?? first) }),
    };
  const caFile = config.DAS_BROKER_CA;
  if (caFile !== undefined) checkCaFile(caFile);
  return {
    ...common,
    token: loadTokens(config).nats ?? first?.busToken,
    ...(caFile === undefined ? {} : { tls: { caFile } }),
  };
}

function checkCaFile(path: string): void {
  try {
    readFileSync(path);
  } catch (error) {
    throw new ConfigError([{ variable: 'DAS_BROKER_CA', message: `cannot be read: ${getErrorMessage(error)}` }]);
  }
}

/** Time for one try to connect (ms). It is short, so that a service soon passes a silent server. */
const tryMs = 2_000;

/**
 * Connects to NATS. Tries again for up to DAS_CONNECT_TIMEOUT_MS, because the NATS server often starts at the same time as the services.
 * @throws StartError.
 */
export async function connectToNats(
  config: CommonConfig,
  name: string,
  clock: Clock,
  log: Logger,
  credential?: CredentialFile,
): Promise<NatsMessageBus> {
  const options = readNatsOptions(config, credential);
  const url = [options.url, options.fallbackUrl].filter(Boolean).join(',');
  const wait = createStartWait(clock, { timeoutMs: config.DAS_CONNECT_TIMEOUT_MS }, (text) => log.warn({}, text));
  for (;;) {
    try {
      const bus = await connectNats({ timeoutMs: tryMs, ...options, name, log });
      warnIfPayloadTooSmall(bus, url, log);
      // The server would close the connection when the old credential expires.
      if (options.getCredential) credential?.onChange(() => void bus.connection.reconnect().catch(() => undefined));
      return bus;
    } catch (error) {
      const reason = getErrorMessage(error);
      const refusal = options.getCredential && credential?.current && explainRefusal(url, reason, credential.current);
      if (refusal) throw refusal;
      if (tokenRejected.test(reason)) throw createRejectedTokenError(url, reason);
      if (notTrusted.test(reason)) throw createUntrustedServerError(url, reason);
      if (!(await wait(`NATS does not reply: ${reason}`)))
        throw createUnreachableError(url, reason, config.DAS_CONNECT_TIMEOUT_MS, credential?.current);
    }
  }
}

/** Explains why a node with a credential and the server do not accept each other. Returns undefined for other errors. */
function explainRefusal(url: string, reason: string, { name, role }: NodeCredential): StartError | undefined {
  const hint =
    role === 'authority'
      ? 'configure this server for the authority in DAS_AUTHORITY, or set DAS_NATS_TOKEN for a server with a token'
      : joinAgainHint;
  if (notTrusted.test(reason))
    return new StartError(
      `NATS at ${url} has no valid certificate from the CA of ${name} (${reason}); it belongs to another cluster, or the authority was replaced`,
      { hint },
    );
  if (!tokenRejected.test(reason)) return undefined;
  const message = `NATS at ${url} rejected the credential of ${name} (${reason}); it was revoked, or comes from another authority`;
  const isFinal = role !== 'authority' && credentialRejected.test(reason);
  return isFinal ? new CredentialError(message, { hint }) : new StartError(message, { hint });
}

/** Calls the listener if the server keeps refusing the credential of a node that has joined. Resolves when the connection closes. */
export async function watchRefusals(
  { connection }: NatsMessageBus,
  url: string,
  file: CredentialFile,
  listener: (error: CredentialError) => void,
): Promise<void> {
  let refusals = 0;
  for await (const status of connection.status()) {
    if (status.type === 'reconnect') refusals = 0;
    if (status.type !== 'error' || !credentialRejected.test(status.error.message)) continue;
    const error = ++refusals === refusalsMax && file.current && explainRefusal(url, status.error.message, file.current);
    if (error instanceof CredentialError) listener(error);
  }
}

/** Passes the addresses that the servers announce to the listener, now and after each change. Resolves when the connection closes. */
export async function watchBrokers(
  bus: NatsMessageBus,
  listener: (addresses: readonly string[]) => void,
): Promise<void> {
  const report = (): void => bus.servers && listener(bus.servers);
  report();
  for await (const { type } of bus.connection.status()) if (type === 'update' || type === 'reconnect') report();
}

const createUnreachableError = (url: string, reason: string, waitedMs: number, own?: NodeCredential): StartError =>
  new StartError(`cannot reach NATS at ${url} (${reason}; tried for ${waitedMs / 1000} s)`, {
    hint:
      own && own.role !== 'authority' ? findClusterHint : 'start nats-server there, or set DAS_NATS_URL to its address',
  });

const createRejectedTokenError = (url: string, reason: string): StartError =>
  new StartError(`NATS at ${url} rejected the token (${reason})`, {
    hint: 'set DAS_TOKEN_FILE or DAS_NATS_TOKEN to the token of this NATS server',
  });

const createUntrustedServerError = (url: string, reason: string): StartError =>
  new StartError(`no TLS connection to NATS at ${url} (${reason}); the token was not sent`, {
    hint: 'set DAS_BROKER_CA to the file with the CA certificates of the server, or use nats:// for a server without TLS',
  });

/**
 * Logs a warning at the start if the NATS server rejects large messages. Without this warning, the problem would appear only when a job has
 * a large result.
 */
function warnIfPayloadTooSmall(bus: NatsMessageBus, url: string, log: Logger): void {
  const max = bus.connection.info?.max_payload ?? limits.payloadBytesMax;
  if (max >= limits.payloadBytesMax) return;
  const message = `NATS at ${url} accepts messages of at most ${max} bytes; set its max_payload to ${limits.payloadBytesMax}`;
  log.warn({ max_payload: max }, message);
}

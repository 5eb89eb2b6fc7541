import { once } from 'node:events';
import { getErrorMessage, formatAddress, toLocalHost } from '@das/kernel';
import { type Server, createServer } from 'node:http';
import type { Readiness } from './service.js';
import { StartError } from '../start-error.js';

/** Health of a service. */
export interface Health {
  readonly ready: boolean;
  readonly reasons: readonly string[];
}

/**
 * Returns whether a service is ready. It is ready if the message bus is connected and its {@link Readiness} function returns no reasons. If
 * that function throws an error, the error is a reason.
 */
export async function checkHealth(
  bus: { readonly connected: boolean },
  readiness: Readiness | undefined,
): Promise<Health> {
  const reasons: string[] = bus.connected ? [] : ['the message bus is not connected'];
  try {
    reasons.push(...((await readiness?.()) ?? []));
  } catch (error) {
    reasons.push(getErrorMessage(error));
  }
  return { ready: reasons.length === 0, reasons };
}

export interface HttpListener {
  readonly url: string;
  close(): Promise<void>;
}

/**
 * Serves GET /health/live, which always returns 200, and GET /health/ready, which returns 200 or 503 with the reasons.
 * @throws StartError if the port is in use.
 */
export async function listenForHealth(
  host: string,
  port: number,
  health: () => Promise<Health>,
): Promise<HttpListener> {
  const server = createServer((request, response) => {
    const respond = (status: number, body: unknown): void => {
      response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
    };
    if (request.method !== 'GET') respond(405, { error: 'use GET' });
    else if (request.url === '/health/live') respond(200, { live: true });
    else if (request.url === '/health/ready') void health().then((is) => respond(is.ready ? 200 : 503, is));
    else respond(404, { error: 'use /health/live or /health/ready' });
  });
  await once(server.listen(port, host), 'listening').catch((error: unknown) => {
    throw createListenError(error, host, port, 'DAS_HEALTH_PORT');
  });
  return { url: getBaseUrl(server, host), close: () => closeServer(server) };
}

/** Stops a server without waiting for its clients. */
export function closeServer(server: Server): Promise<void> {
  return new Promise((resolve) => {
    server.close(() => resolve());
    server.closeAllConnections();
  });
}

/** Creates an error with the reason why the server cannot listen on the address. */
export function createListenError(error: unknown, host: string, port: number, setting: string): StartError {
  const code = typeof error === 'object' && error !== null && 'code' in error ? error.code : undefined;
  const reason = code === 'EADDRINUSE' ? 'is in use' : `cannot be used (${getErrorMessage(error)})`;
  return new StartError(`port ${port} on ${host} ${reason}`, {
    hint: `set ${setting} to another port, or to 0 for a free one`,
  });
}

/** Returns the base URL for clients on this machine. */
export function getBaseUrl(server: Server, host: string, scheme = 'http'): string {
  const address = server.address();
  const port = typeof address === 'object' && address !== null ? address.port : 0;
  return `${scheme}://${formatAddress(toLocalHost(host), port)}`;
}

import { getErrorMessage, formatAddress } from '@das/kernel';
import { type HttpListener, StartError, closeServer } from '@das/platform';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { once } from 'node:events';

/** Serves GET /metrics with the result of `text()`. @throws StartError if the server cannot listen on the address. */
export async function listenForMetrics(host: string, port: number, text: () => Promise<string>): Promise<HttpListener> {
  const server = createServer((request, response) => {
    const reply = (status: number, body: string, type = 'text/plain'): void =>
      void response.writeHead(status, { 'content-type': type }).end(body);
    if (request.url !== '/metrics' || request.method !== 'GET') return reply(404, 'use GET /metrics\n');
    text().then(
      (body) => reply(200, body, 'text/plain; version=0.0.4; charset=utf-8'),
      (error: unknown) => reply(500, `${getErrorMessage(error)}\n`),
    );
  });
  await once(server.listen(port, host), 'listening').catch((error: unknown) => {
    const hint = 'set DAS_METRICS_PORT to another port, or to 0 for a free one';
    throw new StartError(`port ${port} on ${host} cannot be used for metrics (${getErrorMessage(error)})`, { hint });
  });
  const bound = (server.address() as AddressInfo).port;
  return { url: `http://${formatAddress(host, bound)}/metrics`, close: () => closeServer(server) };
}

import { getErrorMessage, formatAddress } from '@das/kernel';
import { type HttpListener, StartError, closeServer } from '@das/platform';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { once } from 'node:events';

/** Selects the metrics of this node, the metrics of the whole cluster, or both. */
export type MetricsScope = 'node' | 'cluster' | 'all';

const scopes = new Map<string | undefined, MetricsScope>([
  ['/metrics', 'all'],
  ['/metrics/node', 'node'],
  ['/metrics/cluster', 'cluster'],
]);

/** Serves the paths of the metrics with the result of `format`. @throws StartError if the server cannot listen on the address. */
export async function listenForMetrics(
  host: string,
  port: number,
  format: (scope: MetricsScope) => Promise<string>,
): Promise<HttpListener> {
  const server = createServer((request, response) => {
    const reply = (status: number, body: string, type = 'text/plain'): void =>
      void response.writeHead(status, { 'content-type': type }).end(body);
    const scope = scopes.get(request.url);
    if (scope === undefined || request.method !== 'GET')
      return reply(404, `use GET ${[...scopes.keys()].join(' or ')}\n`);
    format(scope).then(
      (body) => reply(200, body, 'text/plain; version=0.0.4; charset=utf-8'),
      (error: unknown) => {
        // If the address stands for several nodes, the next request can reach one that works.
        response.setHeader('connection', 'close');
        reply(503, `${getErrorMessage(error)}\n`);
      },
    );
  });
  await once(server.listen(port, host), 'listening').catch((error: unknown) => {
    const hint = 'set DAS_METRICS_PORT to another port, or to 0 for a free one';
    throw new StartError(`port ${port} on ${host} cannot be used for metrics (${getErrorMessage(error)})`, { hint });
  });
  const bound = (server.address() as AddressInfo).port;
  return { url: `http://${formatAddress(host, bound)}/metrics`, close: () => closeServer(server) };
}

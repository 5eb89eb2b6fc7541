// Receives the spans of a cluster by OTLP (HTTP, JSON).
import { createServer } from 'node:http';

/**
 * Starts a server that receives spans. A cluster sends its spans to this server if OTEL_EXPORTER_OTLP_ENDPOINT contains its URL. `spans`
 * contains all received spans, with their start and end in milliseconds.
 */
export async function receiveSpans() {
  const spans = [];
  const server = createServer((request, response) => {
    const chunks = [];
    request.on('data', (chunk) => chunks.push(chunk));
    request.on('end', () => {
      if (request.url === '/v1/traces') spans.push(...readSpans(Buffer.concat(chunks).toString()));
      response.writeHead(200, { 'content-type': 'application/json' }).end('{}');
    });
  });
  await new Promise((resolve) => server.listen({ port: 0, host: '127.0.0.1' }, () => resolve(undefined)));
  const close = () => {
    server.closeAllConnections();
    return new Promise((resolve) => server.close(resolve));
  };
  const { port } = /** @type {import('node:net').AddressInfo} */ (server.address());
  return { url: `http://127.0.0.1:${port}`, spans, close };
}

const readSpans = (text) =>
  JSON.parse(text).resourceSpans.flatMap(({ scopeSpans }) =>
    scopeSpans.flatMap(({ spans }) =>
      spans.map(({ name, traceId, startTimeUnixNano, endTimeUnixNano }) => ({
        name,
        traceId,
        from: Number(startTimeUnixNano) / 1e6,
        to: Number(endTimeUnixNano) / 1e6,
      })),
    ),
  );

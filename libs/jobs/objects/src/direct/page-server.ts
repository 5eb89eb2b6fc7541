import { once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { networkInterfaces } from 'node:os';
import { type PageAddress, type RequestOf, pageHostsMax, putObjectPage, readObjectPage } from '@das/contracts';
import { type Clock, toLocalHost } from '@das/kernel';
import { releasePage } from '../memory/page-pool.js';
import { PageAdmission } from './page-admission.js';
import { receivePage, tlsOptions } from './page-wire.js';

/** The handlers of `objects.put` and `objects.read`. */
export interface PageStore {
  putObjectPage(request: RequestOf<typeof putObjectPage>, raw: Uint8Array): Promise<unknown>;
  readObjectPage(
    request: RequestOf<typeof readObjectPage>,
  ): Promise<{ readonly body: { readonly found: boolean }; readonly raw: Uint8Array }>;
}

export interface PageServer {
  /** Returns the address with a new key for this node. */
  readonly grant: (node: string) => PageAddress;
  readonly close: () => void;
}

/** Time after which a connection without the key is closed (ms). */
const handshakeMs = 10_000;

/**
 * Serves pages to the nodes that have received a key. All keys are derived from `key`, which must be random.
 * @throws the system error if it cannot listen.
 */
export async function servePages(
  store: PageStore,
  host: string,
  port: number,
  key: Uint8Array,
  clock: Pick<Clock, 'monotonic'>,
): Promise<PageServer> {
  const admission = new PageAdmission(key, clock);
  const options = { ...tlsOptions, pskCallback: admission.findKey.bind(admission), handshakeTimeout: handshakeMs };
  // Without `ca`, Node.js would parse its root certificates, which a shared key does not need.
  const server = createServer({ ...options, ca: [] }, (request, response) => {
    if (!admission.isValid(request.socket)) return void request.socket.destroy();
    // The client repeats the request on the bus, which reports the fault.
    respond(store, request, response).catch(() => response.writeHead(503, { 'content-length': 0 }).end());
  });
  admission.watch(server);
  await once(server.listen(port, host), 'listening');
  const bound = server.address() as AddressInfo;
  const close = (): void => {
    server.close();
    admission.closeAll();
  };
  return { grant: (node) => ({ hosts: listHosts(bound), port: bound.port, ...admission.grant(node) }), close };
}

async function respond(store: PageStore, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const query = new URL(request.url ?? '', 'https://node').searchParams;
  const page = Number(query.get('page'));
  const confirmed = Number(query.get('confirmed'));
  const fields = { ...Object.fromEntries(query), page, confirmed };
  if (request.method === 'PUT') {
    const body = putObjectPage.request.parse(fields);
    const raw = await receivePage(request);
    await store.putObjectPage(body, raw);
    releasePage(raw);
    return void response.end();
  }
  const { body, raw } = await store.readObjectPage(readObjectPage.request.parse(fields));
  response.writeHead(body.found ? 200 : 404, { 'content-length': raw.length }).end(raw, () => releasePage(raw));
}

/** Returns the addresses of a server. Other machines cannot connect to a wildcard address, or to a link-local address. */
function listHosts({ address, family }: AddressInfo): string[] {
  const local = toLocalHost(address);
  if (local === address) return [address];
  const all = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
  const outward = all.filter((one) => !one.internal && (one.family === 'IPv4' || (family === 'IPv6' && !one.scopeid)));
  return [...outward.slice(0, pageHostsMax - 1).map((one) => one.address), local];
}

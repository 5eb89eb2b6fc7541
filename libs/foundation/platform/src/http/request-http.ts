import { createHash } from 'node:crypto';
import type { Agent, ClientRequest, IncomingMessage, RequestOptions } from 'node:http';
import type { Socket } from 'node:net';
import { Duplex, PassThrough, type Readable, pipeline } from 'node:stream';
import { text } from 'node:stream/consumers';
import type { ConnectionOptions } from 'node:tls';
import { yieldTurn } from '../waiting.js';

/**
 * Returns the name of a protocol (ALPN) with which a client says which CA it trusts. A node that has a certificate of the user then presents
 * the certificate of the cluster's CA instead. Other servers ignore the name. `trust.py` of the Python client computes it too.
 */
export const getCaMark = (ca: string): string =>
  `das-ca-${createHash('sha256').update(ca.replaceAll(/\s/g, '')).digest('hex').slice(0, 32)}`;

/** Maximum time for which a server may send nothing (ms). `fetch` has the same limit. */
const silenceMsMax = 300_000;

/** After a chunk of this size (bytes), the encoding of a form lets other work run. */
const largeChunkBytes = 256 * 1024;

/** How a client knows that it talks to the right server. */
export interface Trust {
  /** The only CA that is trusted for `https:` (PEM). Default: the certificates of Node.js. */
  readonly ca?: string | undefined;
  /** Accepts any certificate. The request must contain no secret. */
  readonly isUnverified?: boolean;
  /** Opens the connections for `http:`. */
  readonly plainAgent?: Agent | undefined;
  /** Opens a stream that replaces the connection to the host of the URL. TLS still verifies this host. */
  readonly tunnel?: (() => Promise<Duplex>) | undefined;
}

interface HttpOptions extends Trust {
  /** @default 'GET' */
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array | FormData | Blob | undefined;
  /** Aborts the request and the reading of the response body. */
  readonly signal?: AbortSignal | undefined;
  /** Whether the request and its response keep the process alive. @default true */
  readonly keepsAlive?: boolean;
}

/** The members have the same meaning as in the `Response` of `fetch`. */
interface HttpResponse {
  readonly url: string;
  readonly ok: boolean;
  readonly status: number;
  readonly headers: { get(name: string): string | null };
  /** A short body need not be read. A long one keeps its connection open until it is read or destroyed. */
  readonly body: Readable;
  text(): Promise<string>;
}

/** Starts a request, and keeps its connection alive for the next one. Loads TLS only for `https:`. */
export function startHttpRequest(address: string, options: RequestOptions, trust: Trust = {}): ClientRequest {
  const url = new URL(address);
  const { ca, isUnverified, plainAgent, tunnel } = trust;
  if (url.protocol !== 'https:') {
    const way = tunnel ? useTunnel(tunnel, options) : { agent: plainAgent };
    return process.getBuiltinModule('node:http').request(url, { ...options, ...way });
  }
  const verification = ca === undefined ? {} : { ca, ALPNProtocols: [getCaMark(ca), 'http/1.1'] };
  // The agent has separate connections and sessions for each CA, and for unverified requests.
  const tls = { ...verification, rejectUnauthorized: isUnverified !== true };
  const way = tunnel && useTunnel(tunnel, options, { ...tls, host: url.hostname });
  return process.getBuiltinModule('node:https').request(url, { ...options, ...tls, ...way });
}

/** Returns the options of a request that has its own tunnel. Without `tls`, the tunnel must be a socket. */
function useTunnel(
  open: () => Promise<Duplex>,
  { timeout = 0 }: RequestOptions,
  tls?: ConnectionOptions,
): RequestOptions {
  const secure = (stream: Duplex): Socket => {
    if (!tls) return stream as Socket;
    // A request refuses a socket of the system that has unread bytes, and the server can answer the handshake at once.
    const socket = Duplex.from({ readable: stream, writable: stream } as never);
    return process.getBuiltinModule('node:tls').connect({ ...tls, socket });
  };
  return {
    createConnection: (_, done) =>
      void open().then(
        (stream) => done(null, secure(stream).setTimeout(timeout)),
        (error: Error) => done(error, undefined as never),
      ),
  };
}

/**
 * Replaces `fetch`, whose first call takes more than 0.1 s. Resolves when the headers of the response have arrived. Follows no redirects.
 * Repeats the request if the server has closed an idle connection, so the request must be idempotent.
 * @throws the reason of `signal`; the system's error if the connection fails.
 */
export async function requestHttp(url: string, options: HttpOptions = {}): Promise<HttpResponse> {
  const response = await send(url, await encodeBody(options)).catch((thrown: unknown) => {
    options.signal?.throwIfAborted();
    throw thrown;
  });
  const status = response.statusCode ?? 0;
  // The reader of `body` gets the errors.
  const body = pipeline(response, new PassThrough(), () => undefined);
  const get = (name: string) => response.headersDistinct[name.toLowerCase()]?.join(', ') ?? null;
  return { url, ok: status >= 200 && status < 300, status, headers: { get }, body, text: () => text(body) };
}

type EncodedOptions = Omit<HttpOptions, 'body'> & { readonly body?: string | Uint8Array | Blob | undefined };

/** Only a form loads the code of `fetch`. A large body is never copied in one piece, which would block the event loop. */
async function encodeBody({ body, ...options }: HttpOptions): Promise<EncodedOptions> {
  if (typeof body !== 'object' || ArrayBuffer.isView(body) || body instanceof Blob) return { ...options, body };
  const encoded = new Response(body);
  const headers = { ...Object.fromEntries(encoded.headers), ...options.headers };
  const parts: Blob[] = [];
  const chunks: Uint8Array<ArrayBuffer>[] = [];
  for await (const chunk of encoded.body as AsyncIterable<Uint8Array<ArrayBuffer>>) {
    chunks.push(chunk);
    if (chunk.length < largeChunkBytes) continue;
    parts.push(new Blob(chunks.splice(0)));
    await yieldTurn();
  }
  // A small form is sent faster without a stream.
  return { ...options, headers, body: parts.length === 0 ? Buffer.concat(chunks) : new Blob([...parts, ...chunks]) };
}

/** After a suspension, overdue timers fire before any input is read. So the decision follows the next read. */
function endIfSilent(request: ClientRequest, response?: IncomingMessage): void {
  const before = request.socket?.bytesRead;
  setImmediate(() => {
    // If data is waiting, the reader is slow, and not the server.
    if (request.socket?.bytesRead === before && !response?.readableLength)
      request.destroy(new Error(`no data for ${silenceMsMax / 1000} s`));
  });
}

function send(url: string, options: EncodedOptions): Promise<IncomingMessage> {
  const { method, headers, body, signal } = options;
  return new Promise((resolve, reject) => {
    let response: IncomingMessage | undefined;
    const length =
      body === undefined ? {} : { 'content-length': body instanceof Blob ? body.size : Buffer.byteLength(body) };
    const request = startHttpRequest(
      url,
      { method, headers: { ...length, ...headers }, signal, timeout: silenceMsMax },
      options,
    );
    if (options.keepsAlive === false) request.on('socket', (socket) => socket.unref());
    request.on('response', (arrived) =>
      resolve((response = arrived).on('timeout', () => endIfSilent(request, arrived))),
    );
    request.on('timeout', () => response ?? endIfSilent(request));
    request.on('error', (error: NodeJS.ErrnoException) => {
      const wasIdle = response === undefined && request.reusedSocket && /^(ECONNRESET|EPIPE)$/.test(error.code ?? '');
      if (wasIdle) resolve(send(url, options));
      else reject(error);
    });
    if (body instanceof Blob) writeBlob(request, body).catch((error: Error) => request.destroy(error));
    else request.end(body);
  });
}

/** Reads a chunk only when the previous one is written. So a body from a file can reuse its buffer, and leaves no garbage. */
async function writeBlob(request: ClientRequest, body: Blob): Promise<void> {
  for await (const chunk of body.stream()) {
    const error = await new Promise((resolve) => request.write(chunk, resolve));
    // The request reports its own errors.
    if (error) return;
  }
  request.end();
}

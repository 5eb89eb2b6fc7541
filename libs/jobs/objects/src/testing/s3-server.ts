import { once } from 'node:events';
import { type IncomingMessage, type Server, createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { trimTrailingSlashes } from '@das/kernel';

/**
 * A small S3 server in memory. It supports only the requests of {@link S3ObjectStorage}. It refuses checksums, as R2 and other compatible
 * servers do. Set DAS_TEST_S3_URL to run the tests with a real server instead.
 * @internal
 */
export class S3Server {
  readonly #objects = new Map<string, Buffer>();
  readonly #server: Server = createServer((request, response) => {
    const body: Buffer[] = [];
    request.on('data', (chunk: Buffer) => body.push(chunk));
    request.on('end', () => {
      const { status, content = '' } = this.#answer(request, Buffer.concat(body));
      response.writeHead(status).end(content);
    });
  });

  #answer(request: IncomingMessage, body: Buffer): { status: number; content?: string | Buffer } {
    const { pathname, searchParams } = new URL(request.url ?? '/', 'http://localhost');
    const key = decodeURIComponent(pathname);
    if (Object.keys(request.headers).some((name) => name.includes('checksum') || name === 'x-amz-trailer'))
      return { status: 501, content: '<Error><Code>NotImplemented</Code></Error>' };
    if (request.method === 'PUT') {
      this.#objects.set(key, body);
      return { status: 200 };
    }
    if (request.method === 'DELETE') {
      this.#objects.delete(key);
      return { status: 204 };
    }
    if (searchParams.has('list-type'))
      return { status: 200, content: this.#list(`${trimTrailingSlashes(key)}/`, searchParams) };
    const found = this.#objects.get(key);
    if (found !== undefined) return { status: 200, content: found };
    return { status: 404, content: '<Error><Code>NoSuchKey</Code></Error>' };
  }

  async start(): Promise<string> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  async stop(): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  /** Returns at most two keys per page, so that a deletion needs several pages. */
  #list(bucket: string, query: URLSearchParams): string {
    const prefix = `${bucket}${query.get('prefix') ?? ''}`;
    const keys = [...this.#objects.keys()].filter((key) => key.startsWith(prefix));
    const contents = keys.slice(0, 2).map((key) => `<Contents><Key>${key.slice(bucket.length)}</Key></Contents>`);
    return `<ListBucketResult><IsTruncated>${keys.length > 2}</IsTruncated>${contents.join('')}</ListBucketResult>`;
  }
}

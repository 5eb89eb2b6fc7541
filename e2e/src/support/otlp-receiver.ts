import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { type ServiceDefinition, loadSync } from '@grpc/proto-loader';

export interface Span {
  readonly name: string;
  readonly traceId: string;
  readonly spanId: string;
  readonly parentSpanId?: string;
  readonly service: string;
  /** The node in the resource of the span. */
  readonly node: string;
  readonly attributes: Readonly<Record<string, string>>;
  readonly links?: readonly { readonly traceId: string; readonly spanId: string }[];
  readonly events?: readonly unknown[];
  /** The code 2 means an error. */
  readonly status?: { readonly code?: number; readonly message?: string };
  readonly startTimeUnixNano: string;
  readonly endTimeUnixNano: string;
}

interface Attribute {
  readonly key: string;
  readonly value: { readonly stringValue?: string; readonly intValue?: number | string };
}
interface Export {
  readonly resourceSpans: ReadonlyArray<{
    readonly resource: { readonly attributes: readonly Attribute[] };
    readonly scopeSpans: ReadonlyArray<{
      readonly spans: ReadonlyArray<
        Omit<Span, 'service' | 'node' | 'attributes'> & { attributes?: readonly Attribute[] }
      >;
    }>;
  }>;
}

const flat = (attributes: readonly Attribute[] = []): Record<string, string> =>
  Object.fromEntries(attributes.map(({ key, value }) => [key, String(value.stringValue ?? value.intValue ?? '')]));

/** Decodes only the names and IDs of the spans. OTLP's JSON has hexadecimal IDs, so the result has them too. */
function decodeProtobuf(body: Buffer): Export {
  const service = loadSync(join(__dirname, 'otlp.proto'))['TraceService'] as ServiceDefinition;
  const json = JSON.stringify(service['Export']!.requestDeserialize(body));
  return JSON.parse(json, (key, value) => (key.endsWith('Id') ? Buffer.from(value).toString('hex') : value)) as Export;
}

/** A server that receives OTLP over HTTP, and stores all spans. */
export class OtlpReceiver {
  readonly spans: Span[] = [];
  /** The received log lines, as JSON. */
  readonly logs: string[] = [];
  private constructor(private readonly server: Server) {}

  static async listen(): Promise<OtlpReceiver> {
    const server = createServer();
    const receiver = new OtlpReceiver(server);
    server.on('request', (request, response) => {
      const chunks: Buffer[] = [];
      request.on('data', (chunk: Buffer) => chunks.push(chunk));
      request.on('end', () => {
        const body = Buffer.concat(chunks);
        const isProtobuf = request.headers['content-type'] === 'application/x-protobuf';
        if (request.url === '/v1/traces')
          receiver.#take(isProtobuf ? decodeProtobuf(body) : (JSON.parse(body.toString()) as Export));
        if (request.url === '/v1/logs') receiver.logs.push(body.toString());
        response.writeHead(200, { 'content-type': 'application/json' }).end('{}');
      });
    });
    await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
    return receiver;
  }
  get url(): string {
    return `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }
  async close(): Promise<void> {
    this.server.closeAllConnections();
    await new Promise((done) => this.server.close(done));
  }

  #take({ resourceSpans }: Export): void {
    for (const { resource, scopeSpans } of resourceSpans) {
      const from = flat(resource.attributes);
      for (const { spans } of scopeSpans) {
        for (const { attributes, ...span } of spans) {
          const service = from['service.name'] ?? '';
          this.spans.push({ ...span, attributes: flat(attributes), service, node: from['das.node'] ?? '' });
        }
      }
    }
  }
}

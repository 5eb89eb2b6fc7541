// @tier release
import { once } from 'node:events';
import { mkdtemp, readFile, readdir, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { needsCluster, script, testCluster, until } from '../support/harness.js';

needsCluster();

/** Writes the URLs of all scripts of a process when it exits. The inspector knows both ES modules and CommonJS. */
const probe = `process.on('exit', () => {
  const session = new (require('node:inspector').Session)();
  const urls = [];
  session.connect();
  session.on('Debugger.scriptParsed', ({ params }) => urls.push(params.url));
  session.post('Debugger.enable');
  require('node:fs').writeFileSync(__dirname + '/' + process.pid + '.urls', urls.join('\\n'));
});`;

/** The libraries for MQTT, gRPC and the exporters. Relays need none. The API of OpenTelemetry is small, and does nothing without the SDK. */
const optional = /^(mqtt|@grpc\/|grpc-|protobufjs|@opentelemetry\/(?!api$))/;

/** Returns the packages that a file belongs to. In a bundle, a comment precedes the code of each module. */
async function listPackages(url: string): Promise<string[]> {
  const comments = (await readFile(fileURLToPath(url), 'utf8')).match(/^\/\/ \S*node_modules\/.*/gm) ?? [];
  return [url, ...comments].flatMap((path) => /.*node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(path)?.[1] ?? []);
}

/** Runs a job on a new node, and returns the packages that the node has loaded. */
async function listLoadedPackages(env: Record<string, string>, mayStop = (): boolean => true): Promise<string[]> {
  const folder = await mkdtemp(join(tmpdir(), 'das-probe-'));
  try {
    await writeFile(join(folder, 'probe.cjs'), probe);
    {
      await using running = await testCluster({ nodes: 1, env: { ...env, NODE_OPTIONS: `-r ${folder}/probe.cjs` } });
      await running.runJob({ code: script('def map(n):\n    return n\n'), input: { range: [0, 2] } });
      await until('the node may stop', async () => mayStop());
    }
    const files = (await readdir(folder)).filter((name) => name.endsWith('.urls'));
    const texts = await Promise.all(files.map((name) => readFile(join(folder, name), 'utf8')));
    const urls = new Set(texts.flatMap((text) => text.match(/^file:.*/gm) ?? []));
    const packages = new Set<string>();
    for (const url of urls) for (const name of await listPackages(url)) packages.add(name);
    return [...packages];
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

describe('a node', () => {
  it('loads no library for MQTT, gRPC or exporters by default', async () => {
    const packages = await listLoadedPackages({ DAS_TEST_BUS: 'nats' });
    expect(packages).toContain('@nestjs/core');
    expect(packages.filter((name) => optional.test(name))).toEqual([]);
  });

  it('loads the SDK of OpenTelemetry if a collector is set, and sends it all signals by gRPC', async () => {
    const services = new Set<string | undefined>();
    const collector = createServer((request, response) => {
      services.add(/(\w+)\/Export$/.exec(request.url)?.[1]);
      response.setHeader('content-type', 'application/grpc');
      response.addTrailers({ 'grpc-status': '0' });
      // Five zero bytes are an empty message.
      request.resume().on('end', () => response.end(Buffer.alloc(5)));
    });
    await once(collector.listen(0, '127.0.0.1'), 'listening');
    const url = `http://127.0.0.1:${(collector.address() as AddressInfo).port}`;
    const env = { OTEL_EXPORTER_OTLP_ENDPOINT: url, OTEL_EXPORTER_OTLP_PROTOCOL: 'grpc' };
    // The job can end before the first export of spans.
    const packages = await listLoadedPackages(env, () => services.has('TraceService')).finally(() => collector.close());
    expect(packages).toEqual(expect.arrayContaining(['@opentelemetry/sdk-node', '@grpc/grpc-js']));
    expect([...services].sort()).toEqual(['LogsService', 'MetricsService', 'TraceService']);
  });
});

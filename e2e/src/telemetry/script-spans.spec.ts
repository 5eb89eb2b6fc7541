// @tier release
import { once } from 'node:events';
import { chmodSync, cpSync } from 'node:fs';
import { type AddressInfo, type Socket, createServer } from 'node:net';
import { join } from 'node:path';
import { api } from '@das/contracts';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { listBlocks, readPage } from '../pages/page.js';
import { type Ended, readJobId, runDasWith } from '../support/command-line.js';
import { clusterForTests, repository, writeFiles } from '../support/harness.js';
import { tracesForTests } from '../support/traces.js';

needs('python-opentelemetry');
const pythonFolder = process.env['DAS_TEST_OPENTELEMETRY'] ?? '';
const { getSettings, readTrace } = tracesForTests();
const running = clusterForTests(() => ({ nodes: 2, env: { ...getSettings(), OTEL_TRACES_EXPORTER: 'otlp' } }));
const folder = createTestFolder();

const guide = listBlocks(readPage('docs/guides/cluster/traces.md', 'Add spans of your own'));
const python = guide.find(({ language }) => language === 'python')!.code;
// The guide uses `NodeSDK`, and its own test runs that script. This set-up needs fewer packages, which a sandbox job must upload.
const javascript = `
import { context, propagation, trace } from '@opentelemetry/api';
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks';
import { W3CTraceContextPropagator } from '@opentelemetry/core';
import { OTLPTraceExporter } from '@opentelemetry/exporter-trace-otlp-http';
import { BatchSpanProcessor, TracerProvider } from '@opentelemetry/sdk-trace';
context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());
propagation.setGlobalPropagator(new W3CTraceContextPropagator());
trace.setGlobalTracerProvider(new TracerProvider({ spanProcessors: [new BatchSpanProcessor({ exporter: new OTLPTraceExporter() })] }));
export async function map(rate) {
  await null;
  trace.getTracer('sweep').startSpan('simulate').end();
  return rate * rate;
}
`;

beforeAll(async () => {
  chmodSync(folder, 0o755);
  await writeFiles(folder, { 'python/job.py': python, 'javascript/job.mjs': javascript });
  const filter = (path: string): boolean => !/\/build\/(esm|esnext)|\.(map|ts|md)$|grpc/.test(path);
  const packages = 'node_modules/@opentelemetry';
  cpSync(join(repository, packages), join(folder, 'javascript', packages), { recursive: true, filter });
});

describe.each([
  { language: 'python', file: 'job.py', packages: ['--set', `venv=${pythonFolder}`] },
  { language: 'javascript', file: 'job.mjs', packages: [] },
])('a script in $language', ({ language, file, packages }) => {
  const sandbox = ['--sandbox', '--network', ...packages];

  /** Its batch processor would wait for an hour, so only the worker can cause an export in time. */
  function runScript(options: readonly string[], endpoint = getSettings().OTEL_EXPORTER_OTLP_ENDPOINT): Promise<Ended> {
    const variables = ['--env', `OTEL_EXPORTER_OTLP_ENDPOINT=${endpoint}`, '--env', 'OTEL_BSP_SCHEDULE_DELAY=3600000'];
    const words = ['run', file, '--set', 'speculative-attempts=off', ...variables, ...options];
    const env = { PATH: `${pythonFolder}/bin:${process.env['PATH']}` };
    return runDasWith(running, join(folder, language), words, { env });
  }

  it.each([
    ['a workspace job', []],
    ['a sandbox job', sandbox],
    ['a job whose items overlap', ['--items-per-slot', '4']],
  ])('has its own spans below the attempts of %s', async (_, options) => {
    const ended = await runScript(['--range', '0:150', ...options]);
    expect(ended).toMatchObject({ code: 0 });
    // The spans of the script are exported before the commits of their parts, and so before the span of the job.
    const { spans, attempts } = await readTrace(await running.node(1).call(api.getJob, { job: readJobId(ended) }));
    const parents = spans.filter(({ name }) => name === 'simulate').map(({ parentSpanId }) => parentSpanId);
    expect(parents).toHaveLength(150);
    expect(attempts.map(({ spanId }) => spanId)).toEqual(expect.arrayContaining(parents));
  });

  it('succeeds with a warning in its log if the collector never responds', async () => {
    const sockets: Socket[] = [];
    const collector = createServer((socket) => sockets.push(socket.on('error', () => undefined)));
    await once(collector.listen(0, '127.0.0.1'), 'listening');
    try {
      const endpoint = `http://127.0.0.1:${(collector.address() as AddressInfo).port}`;
      const ended = await runScript(['--range', '3:4', ...sandbox], endpoint);
      expect(ended).toMatchObject({ code: 0, stdout: '9\n' });
      const { stdout, stderr } = await runDasWith(running, folder, ['logs', readJobId(ended)], {});
      expect(stdout + stderr).toContain('the spans of the script were not exported');
    } finally {
      for (const socket of sockets) socket.destroy();
      collector.close();
    }
  });
});

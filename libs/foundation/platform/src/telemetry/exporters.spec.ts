// @isolated Tracing registers itself globally, and reads process.env.
import { defineAnnouncement, defineOperation } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { TypedServiceBus } from '@das/messaging';
import { MemoryHub } from '@das/messaging/testing';
import { FakeClock, flushPromises } from '@das/testing';
import { z } from 'zod';
import { createId } from '../ids.js';
import { createLogger } from '../logging.js';
import { getTraceparent, isExported, startTracing, type Tracing } from './exporters.js';
import { findTraceId, toJobSpanId } from './job-trace.js';
import { beginJobTrace, withSpan } from './spans.js';

describe('the export of OpenTelemetry data', () => {
  const OTEL_EXPORTER_OTLP_ENDPOINT = 'http://collector:4318/';

  it.each([
    [{ OTEL_EXPORTER_OTLP_ENDPOINT }, ['traces', 'metrics', 'logs']],
    [{ OTEL_EXPORTER_OTLP_ENDPOINT, OTEL_EXPORTER_OTLP_PROTOCOL: 'grpc' }, ['traces', 'metrics', 'logs']],
    [{ OTEL_EXPORTER_OTLP_ENDPOINT, OTEL_TRACES_EXPORTER: 'none' }, ['metrics', 'logs']],
    [{ OTEL_EXPORTER_OTLP_ENDPOINT, OTEL_SDK_DISABLED: 'true' }, []],
    [{ OTEL_EXPORTER_OTLP_LOGS_ENDPOINT: 'https://a/logs' }, ['logs']],
    [{ OTEL_TRACES_EXPORTER: 'zipkin, console' }, ['traces']],
    [
      { OTEL_EXPORTER_OTLP_ENDPOINT: 'collector:4317', OTEL_EXPORTER_OTLP_PROTOCOL: 'grpc' },
      ['traces', 'metrics', 'logs'],
    ],
    [{ OTEL_EXPORTER_OTLP_LOGS_ENDPOINT: 'unix:///run/otel', OTEL_EXPORTER_OTLP_LOGS_PROTOCOL: 'grpc' }, ['logs']],
    [{}, []],
  ])('follows %j', (env, signals) => {
    expect((['traces', 'metrics', 'logs'] as const).filter((signal) => isExported(env, signal))).toEqual(signals);
  });

  it('is refused for an invalid URL, which the error does not contain', () => {
    const env = { OTEL_EXPORTER_OTLP_LOGS_ENDPOINT: 'http://user:hu/sh@collector' };
    expect(() => isExported(env, 'logs')).toThrow(/^OTEL_EXPORTER_OTLP_LOGS_ENDPOINT: expected http:\/\/host:port$/);
  });

  it.each([
    [{ OTEL_EXPORTER_OTLP_PROTOCOL: 'udp' }, 'expected one of http/protobuf, http/json, grpc (given: "udp")'],
    [{ OTEL_EXPORTER_OTLP_ENDPOINT: 'collector:4317' }, 'expected http://host:port'],
    [{ OTEL_EXPORTER_OTLP_ENDPOINT: 'collector:x', OTEL_EXPORTER_OTLP_PROTOCOL: 'grpc' }, 'or host:port'],
    [{ OTEL_METRICS_EXPORTER: 'zipkin' }, 'OTEL_METRICS_EXPORTER: expected one of otlp, console'],
    [{ OTEL_METRICS_EXPORTER: 'prometheus' }, 'set DAS_METRICS_PORT'],
  ])('is refused for %j', (env, message) => {
    expect(() => isExported({ OTEL_EXPORTER_OTLP_ENDPOINT, ...env }, 'metrics')).toThrow(message);
  });
});

interface PrintedSpan {
  readonly resource: { readonly attributes: Readonly<Record<string, string>> };
  readonly name: string;
  readonly traceId: string;
  readonly id: string;
  readonly parentSpanContext?: { readonly spanId: string };
  readonly status: unknown;
  readonly links: readonly { readonly context: { readonly spanId: string } }[];
}

// Jest's module system cannot load the OTLP exporters. The end-to-end tests use them.
const env = Object.assign(process.env, { OTEL_TRACES_EXPORTER: 'console', OTEL_SERVICE_NAME: 'ignored' });
const print = jest.spyOn(console, 'dir').mockImplementation(() => undefined);

/** Returns the sent spans with the fields that a collector shows. */
const getSentSpans = () =>
  (print.mock.calls as [PrintedSpan][]).map(([{ resource, id, parentSpanContext, ...span }]) => ({
    ...span,
    service: resource.attributes['service.name'],
    spanId: id,
    parentSpanId: parentSpanContext?.spanId,
  }));

beforeEach(() => void print.mockClear());

const traceparent = '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01';
const created = defineAnnouncement('jobs.created', z.object({}));
const inner = defineOperation('store.inner', z.object({}), z.object({}));

/** Lets two services work outside and inside the trace of a job. Returns their spans. */
async function runServices(hasDetails: boolean) {
  const hub = new MemoryHub(new FakeClock());
  const start = async (service: string): Promise<Tracing & { bus: TypedServiceBus }> => {
    const identity = { node: parseNodeId('n1'), service };
    const tracing = await startTracing(identity, env, hasDetails);
    return { ...tracing, bus: new TypedServiceBus(hub.connect(), identity, new FakeClock(), createId, tracing) };
  };
  const splitter = await start('job-splitter');
  const store = await start('results-store');
  await store.run(async () => {
    await store.bus.handle(inner, () => withSpan('transaction', {}, () => ({})));
    await store.bus.subscribe(created, () => void withSpan('reaction', {}, () => undefined));
  });
  await splitter.run(async () => {
    await splitter.bus.request(inner, {});
    await withSpan(
      'submit',
      { traceparent },
      () => (splitter.bus.publish(created, {}), splitter.bus.request(inner, {})),
    );
    await expect(withSpan('failing', { traceparent }, () => Promise.reject(new Error('oops')))).rejects.toThrow('oops');
  });
  await flushPromises();
  await Promise.all([splitter.shutdown(), store.shutdown()]);
  return getSentSpans();
}

describe('tracing', () => {
  it('is off without an endpoint: there is no tracer and no traceparent', async () => {
    const tracing = await startTracing({ node: 'n1', service: 'executor' }, {});
    expect(tracing.tracer).toBeUndefined();
    expect(await tracing.run(() => withSpan('x', {}, () => getTraceparent()))).toBeUndefined();
    await tracing.shutdown();
  });

  it('with details, nests the requests of two services, and links the work that no caller waits for', async () => {
    const spans = await runServices(true);
    const describeSpan = (id: string | undefined) => spans.find(({ spanId }) => spanId === id)?.name ?? id;
    const described = spans.map(({ service, name, parentSpanId, links: [link] }) =>
      link
        ? `${service}: ${name} after ${describeSpan(link.context.spanId)}`
        : `${service}: ${name} in ${describeSpan(parentSpanId)}`,
    );
    expect(described.sort()).toEqual([
      'job-splitter: failing after b7ad6b7169203331',
      'job-splitter: store.inner in submit',
      'job-splitter: submit after b7ad6b7169203331',
      'results-store: reaction after submit',
      'results-store: store.inner in store.inner',
      'results-store: transaction in store.inner',
    ]);
    expect(spans.find(({ name }) => name === 'failing')?.status).toEqual({ code: 2, message: 'oops' });
  });

  it('without details, creates no spans for the work of the services', async () =>
    expect(await runServices(false)).toEqual([]));

  it('gives a job a new trace, or the trace of its client, and sends nothing yet', async () => {
    const tracing = await startTracing({ node: 'n1', service: 'job-splitter' }, env);
    const begin = (client?: string) => tracing.run(() => beginJobTrace('j-1', client));
    expect(begin()).toMatch(new RegExp(`^00-[0-9a-f]{32}-${toJobSpanId('j-1')}-01$`));
    expect(begin(traceparent)).toBe(traceparent);
    expect(findTraceId(begin(traceparent.replace(/01$/, '00')))).toBeUndefined();
    await tracing.shutdown();
    expect(getSentSpans()).toEqual([]);
  });

  it('adds the trace ID of the job to log lines', async () => {
    const tracing = await startTracing({ node: 'n1', service: 'executor' }, env);
    const lines: string[] = [];
    const log = createLogger({
      node: 'n1',
      service: 'executor',
      level: 'info',
      destination: { write: (line) => void lines.push(line) },
    });
    await tracing.run(() => withSpan('x', { traceparent }, () => log.info({}, 'inside')));
    log.info({}, 'outside');
    expect(lines.map((line) => (JSON.parse(line) as { trace?: string }).trace)).toEqual([
      findTraceId(traceparent),
      undefined,
    ]);
    await tracing.shutdown();
  });
});

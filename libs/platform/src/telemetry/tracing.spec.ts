import { defineOperation } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { MemoryHub, TypedServiceBus } from '@das/messaging';
import { FakeClock } from '@das/testing';
import { z } from 'zod';
import { createId } from '../ids.js';
import { createLogger } from '../logging.js';
import { type Tracing, getTraceparent, startTracing, withSpan } from './tracing.js';

interface PrintedSpan {
  readonly resource: { readonly attributes: Readonly<Record<string, string>> };
  readonly name: string;
  readonly traceId: string;
  readonly id: string;
  readonly parentSpanContext?: { readonly spanId: string };
  readonly status: unknown;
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

const outer = defineOperation('jobs.outer', z.object({}), z.object({}));
const inner = defineOperation('store.inner', z.object({}), z.object({}));

describe('tracing', () => {
  it('is off without an endpoint: there is no tracer and no traceparent', async () => {
    const tracing = await startTracing({ node: 'n1', service: 'executor' }, {});
    expect(tracing.tracer).toBeUndefined();
    expect(await tracing.run(() => withSpan('x', {}, () => getTraceparent()))).toBeUndefined();
    await tracing.shutdown();
  });

  it('creates one trace across two services, in which every span has its parent and its service as resource', async () => {
    const hub = new MemoryHub(new FakeClock());
    const started: Tracing[] = [];
    const service = async (name: string) => {
      const tracing = await startTracing({ node: 'n1', service: name }, env);
      started.push(tracing);
      const options = { tracer: tracing.tracer };
      return {
        tracing,
        bus: new TypedServiceBus(
          hub.connect(),
          { node: parseNodeId('n1'), service: name },
          new FakeClock(),
          createId,
          options,
        ),
      };
    };
    const [splitter, store] = [await service('job-splitter'), await service('results-store')];
    let innerTraceparent: string | undefined;
    await store.tracing.run(() =>
      store.bus.handle(inner, async (_body, { traceparent }) => {
        innerTraceparent = traceparent;
        return withSpan('transaction', { attributes: { 'das.job': 'j' } }, () => ({}));
      }),
    );
    await splitter.tracing.run(() =>
      splitter.bus.handle(outer, async () => (await splitter.bus.request(inner, {})).body),
    );
    await splitter.tracing.run(async () => {
      await splitter.bus.request(inner, {});
      expect(innerTraceparent).toBeUndefined();
      const traceparent = '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01';
      await withSpan('submit', { traceparent }, () => splitter.bus.request(outer, {}));
      const failing = withSpan('failing', { traceparent }, () => Promise.reject(new Error('oops')));
      await expect(failing).rejects.toThrow('oops');
    });
    await Promise.all(started.map((tracing) => tracing.shutdown()));

    const spans = getSentSpans();
    const inTrace = spans.filter(({ traceId }) => traceId === '0af7651916cd43dd8448eb211c80319c');
    expect(inTrace.map(({ name, service: of }) => `${of}: ${name}`).sort()).toEqual([
      'job-splitter: failing',
      'job-splitter: jobs.outer',
      'job-splitter: jobs.outer',
      'job-splitter: store.inner',
      'job-splitter: submit',
      'results-store: store.inner',
      'results-store: transaction',
    ]);
    const findSpan = (name: string, kind?: string) =>
      inTrace.find((span) => span.name === name && (kind === undefined || span.service === kind));
    const known = new Set([...inTrace.map(({ spanId }) => spanId), 'b7ad6b7169203331']);
    for (const { name, parentSpanId } of inTrace) expect([name, known.has(parentSpanId ?? '')]).toEqual([name, true]);
    expect(findSpan('transaction')?.parentSpanId).toBe(findSpan('store.inner', 'results-store')?.spanId);
    expect(innerTraceparent?.split('-')[2]).toBe(findSpan('store.inner', 'job-splitter')?.spanId);
    expect(findSpan('failing')?.status).toEqual({ code: 2, message: 'oops' });
    // The first request was sent outside of this trace. Its handler has created one more span, `transaction`.
    expect(spans).toHaveLength(inTrace.length + 1);
  });

  it('adds the trace ID to log lines', async () => {
    const tracing = await startTracing({ node: 'n1', service: 'executor' }, env);
    const lines: string[] = [];
    const log = createLogger({
      node: 'n1',
      service: 'executor',
      level: 'info',
      destination: { write: (line) => void lines.push(line) },
    });
    await tracing.run(() => withSpan('x', {}, () => log.info({}, `in ${getTraceparent()}`)));
    log.info({}, 'outside');
    const [inside, outside] = lines.map((line) => JSON.parse(line) as { trace?: string; message: string });
    expect(inside?.message.split('-')[1]).toBe(inside?.trace);
    expect(inside?.trace).toMatch(/^[0-9a-f]{32}$/);
    expect(outside?.trace).toBeUndefined();
    await tracing.shutdown();
    expect(getSentSpans()).toMatchObject([{ name: 'x' }]);
  });
});

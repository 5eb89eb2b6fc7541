import { toRemoteContext } from '@das/messaging';
import { type SpanExport, loadSdk } from '@das/platform';
import { type Context, type Span, SpanStatusCode, trace } from '@opentelemetry/api';
import type { PlannedSpan } from '../core/traces/plan-job-trace.js';

/**
 * Maximum number of attempts that are sent at a time. Each attempt has at most 6 spans, and the queue of the exporter drops spans if it has
 * more than 2,048.
 */
const batchMax = 300;

type ToSpanId = (attempt: PlannedSpan['attempt']) => string;

/** Sends planned spans to the collector. They belong to the service `jobs`, so that users can find the traces of jobs under this name. */
export class SpanSender {
  #provider: SpanExport | undefined;
  /** ID of the next span. Undefined for a random ID. */
  #nextId: string | undefined;

  static async start(node: string): Promise<SpanSender> {
    const sender = new SpanSender();
    sender.#provider = (await loadSdk()).exportSpans({ node, service: 'jobs' }, () => sender.#nextId);
    return sender;
  }

  /**
   * Sends the spans of a job. The first span describes the job itself, and the others become its children. `traceparent` names the parent
   * of the job's span. `toSpanId` returns the ID for the span of an attempt, or of the job if the attempt is undefined.
   */
  async send(traceparent: string, [job, ...attempts]: readonly PlannedSpan[], toSpanId: ToSpanId): Promise<void> {
    if (job === undefined) return;
    const parent = toRemoteContext(traceparent);
    const root = this.#createSpan(job, parent, toSpanId);
    const inJob = trace.setSpan(parent, root);
    for (let first = 0; first < attempts.length; first += batchMax) {
      for (const attempt of attempts.slice(first, first + batchMax)) this.#createSpan(attempt, inJob, toSpanId);
      await this.#provider?.flush();
    }
    await this.#provider?.flush();
  }

  async close(): Promise<void> {
    await this.#provider?.shutdown();
  }

  /** Creates and completes a span and its children. */
  #createSpan(planned: PlannedSpan, parent: Context, toSpanId: ToSpanId): Span {
    const tracer = this.#provider?.tracer ?? trace.getTracer('off');
    const { name, start, end, attributes, error, repeats, children } = planned;
    const own = trace.getSpanContext(parent);
    const links = repeats && own ? [{ context: { ...own, spanId: toSpanId(repeats) } }] : [];
    this.#nextId = toSpanId(planned.attempt);
    const span = tracer.startSpan(name, { startTime: start, attributes, links }, parent);
    this.#nextId = undefined;
    const context = trace.setSpan(parent, span);
    for (const child of children) tracer.startSpan(child.name, { startTime: child.start }, context).end(child.end);
    if (error !== undefined) span.setStatus({ code: SpanStatusCode.ERROR, message: error });
    span.end(end);
    return span;
  }
}

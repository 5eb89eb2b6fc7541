import { toRemoteContext } from '@das/messaging';
import type { SpanExport, loadSdk } from '@das/platform';
import { type Context, ROOT_CONTEXT, type Span, SpanStatusCode, trace } from '@opentelemetry/api';
import type { PlannedSpan } from '../core/traces/planned-span.js';

/**
 * Maximum number of attempts that are sent at a time. Each attempt has at most 5 spans. With 512 spans, the exporter would start a request
 * that `flush` does not wait for, and the queue of Jaeger drops spans if it has more than 2,000.
 */
const batchMax = 100;

/** Sends planned spans to the collector, on behalf of the services and nodes that did the work. */
export class SpanSender {
  readonly #export: SpanExport;
  /** ID of the next span. Undefined for a random ID. */
  #nextId: string | undefined;

  constructor(
    private readonly sdk: Awaited<ReturnType<typeof loadSdk>>,
    node: string,
  ) {
    this.#export = sdk.exportSpans({ node, service: 'telemetry' }, () => this.#nextId);
  }

  /** Sends the span of a job with all spans below it. `traceparent` names the parent of this span, or the span itself if it is the root. */
  async send(traceparent: string, job: PlannedSpan): Promise<void> {
    const root = this.#startSpan(job, toRemoteContext(traceparent));
    for (let first = 0; first < job.children.length; first += batchMax) {
      for (const attempt of job.children.slice(first, first + batchMax)) this.#createSpan(attempt, root);
      await this.#export.flush();
    }
    // The span of the job is sent last, so a trace with a root is complete.
    root.end(job.end);
    await this.#export.flush();
  }

  close(): Promise<void> {
    return this.#export.shutdown();
  }

  /** Creates and completes a span and its children. */
  #createSpan(planned: PlannedSpan, parent: Span): void {
    const span = this.#startSpan(planned, trace.setSpan(ROOT_CONTEXT, parent));
    for (const child of planned.children) this.#createSpan(child, span);
    span.end(planned.end);
  }

  #startSpan(planned: PlannedSpan, parent: Context): Span {
    const { id, name, start, end, attributes = {}, error, exceptions = [], link } = planned;
    const above = trace.getSpanContext(parent);
    const links = link && above ? [{ context: { ...above, ...link } }] : [];
    this.#nextId = id;
    const span = this.#export.tracer.startSpan(name, { startTime: start, attributes, links }, parent);
    this.sdk.reassignSpan(span, planned, { isRoot: id === above?.spanId });
    for (const exception of exceptions) span.addEvent('exception', exception, end);
    if (error !== undefined) span.setStatus({ code: SpanStatusCode.ERROR, message: error });
    return span;
  }
}

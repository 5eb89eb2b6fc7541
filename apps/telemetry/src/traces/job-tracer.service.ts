import { type JobState, getJob, isJobEnded, jobEnded, listParts } from '@das/contracts';
import { type Cancel, type JobId, type NodeId, getErrorMessage } from '@das/kernel';
import { type ServiceBus, listen } from '@das/messaging';
import {
  BUS,
  ENVIRONMENT,
  type Env,
  LOGGER,
  type Logger,
  NODE_ID,
  isExported,
  toAttemptSpanId,
  toJobSpanId,
  findTraceId,
  loadSdk,
} from '@das/platform';
import { Inject, Injectable, type OnApplicationBootstrap, type OnApplicationShutdown } from '@nestjs/common';
import type { AttemptName, SpanLink } from '../core/traces/planned-span.js';
import { planJobTrace } from '../core/traces/plan-job-trace.js';
import { ReporterService } from '../reporter.service.js';
import { readTracedParts } from './read-traced-parts.js';
import type { SpanSender } from './span-sender.js';

/**
 * Maximum number of ended jobs that wait until their spans are sent. If more jobs end at the same time, the spans of the additional jobs
 * are not sent.
 */
const waitingMax = 1_000;

/**
 * Sends the spans of a job and its attempts when the job has ended. The spans are created from the data in the database, so they also
 * describe attempts of nodes that were killed.
 */
@Injectable()
export class JobTracerService implements OnApplicationBootstrap, OnApplicationShutdown {
  readonly #waiting: JobId[] = [];
  /** The jobs that end in the second before the first decision. A lone node runs jobs by then. */
  #early: JobId[] | undefined = [];
  #sender: SpanSender | undefined;
  #unsubscribe: Cancel | undefined;
  #work: Promise<void> | undefined;

  constructor(
    @Inject(NODE_ID) private readonly node: NodeId,
    @Inject(BUS) private readonly bus: ServiceBus,
    @Inject(LOGGER) private readonly log: Logger,
    @Inject(ENVIRONMENT) private readonly env: Env,
    private readonly reporter: ReporterService,
  ) {}

  async onApplicationBootstrap(): Promise<void> {
    // This module loads libraries for tracing, so import it only if traces are exported.
    if (!isExported(this.env, 'traces')) return;
    const { SpanSender } = await import('./span-sender.js');
    this.#sender = new SpanSender(await loadSdk(), this.node);
    if (!this.reporter.isWorker) this.#subscribe();
    this.reporter.onDecision(() => this.#followDecision());
  }

  #followDecision(): void {
    if (this.reporter.sendsTraces()) for (const job of this.#early ?? []) this.#traceJob(job);
    this.#early = undefined;
    if (this.reporter.isTracer) return this.#subscribe();
    this.#unsubscribe?.();
    this.#unsubscribe = undefined;
  }

  #subscribe(): void {
    this.#unsubscribe ??= listen(this.bus, jobEnded, ({ job, state }) => {
      if (!isJobEnded(state as JobState)) return;
      if (this.#early !== undefined) this.#early.push(job);
      else if (this.reporter.sendsTraces()) this.#traceJob(job);
    });
  }

  async onApplicationShutdown(): Promise<void> {
    this.#unsubscribe?.();
    this.#waiting.length = 0;
    await this.#work;
    await this.#sender?.close();
  }

  #traceJob(job: JobId): void {
    if (this.#sender === undefined) return;
    if (this.#waiting.length >= waitingMax) {
      this.log.info({ job }, `the trace of job ${job} is not sent, because ${waitingMax} other traces are waiting`);
      return;
    }
    this.#waiting.push(job);
    this.#work ??= this.#sendAll(this.#sender).finally(() => (this.#work = undefined));
  }

  async #sendAll(sender: SpanSender): Promise<void> {
    for (let job = this.#waiting.shift(); job !== undefined; job = this.#waiting.shift())
      await this.#send(sender, job).catch((error: unknown) =>
        this.log.info({ job, err: error }, `the trace of job ${job} is incomplete: ${getErrorMessage(error)}`),
      );
  }

  async #send(sender: SpanSender, id: JobId): Promise<void> {
    const { job } = (await this.bus.request(getJob, { job: id })).body;
    if (job?.spec.traceparent === undefined || findTraceId(job.spec.traceparent) === undefined) return;
    const parts = await readTracedParts(async (page) => (await this.bus.request(listParts, { job: id, ...page })).body);
    const { generation, spec } = job;
    const ids = {
      job: toJobSpanId(id),
      toAttemptId: (name: AttemptName) => toAttemptSpanId({ job: id, generation, ...name }),
    };
    const earlier = spec.retry && (await this.#findJobSpan(spec.retry.of));
    await sender.send(job.spec.traceparent, planJobTrace(job, parts, ids, earlier));
  }

  async #findJobSpan(id: JobId): Promise<SpanLink | undefined> {
    const { job } = (await this.bus.request(getJob, { job: id })).body;
    const traceId = findTraceId(job?.spec.traceparent);
    return traceId === undefined ? undefined : { traceId, spanId: toJobSpanId(id) };
  }
}

import { Controller, Inject, Res } from '@nestjs/common';
import {
  Fault,
  type JobEvent,
  type RequestOf,
  api,
  clusterEvents,
  describePart,
  eventsPerMessageMax,
  isJobEnded,
  readEvents,
} from '@das/contracts';
import type { LoggedEvent, ServiceBus } from '@das/messaging';
import { BUS, CLOCK } from '@das/platform';
import type { Clock } from '@das/kernel';
import { StoreClient } from '@das/store-client';
import type { Request, Response } from 'express';
import { apiLimits } from '../../shared/config.js';
import { type FollowOutcome, JobStreamService } from './job-stream.service.js';
import { collectLines } from './log-lines.js';
import { createSink, sendPages, startStream } from '../../shared/streaming.js';
import { Serves } from '../../operations/serves.js';

const eventKinds = ['state', 'progress', 'note'] as const;
const logKinds = ['log'] as const;

/** The events of a job as server-sent events, and the output of its script as text. */
@Controller()
export class EventsController {
  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(BUS) private readonly bus: ServiceBus,
    private readonly store: StoreClient,
    private readonly stream: JobStreamService,
  ) {}

  /**
   * Sends the stored events of a job, then new ones, until its final state. With `?follow=0`, sends only the stored events. If the client
   * sends `Last-Event-ID`, starts after that event.
   */
  @Serves(api.followEvents)
  async followEvents(
    { job: id, follow, stderr, logs, output }: RequestOf<typeof api.followEvents>,
    @Res() response: Response,
  ): Promise<void> {
    const after = parseLastEventId(response.req);
    const wanted = { log: logs, stderr, output };
    const kinds = [...eventKinds, ...(['log', 'stderr', 'output'] as const).filter((kind) => wanted[kind])];
    const { job } = (await this.store.readJob(id)).record.spec;
    response.set('Cache-Control', 'no-store').type('text/event-stream');
    if (!follow) {
      await sendPages(response, toPages(this.stream.readStoredEvents(job, kinds, after), formatEvent));
      return;
    }
    if (!startStream(response)) return;
    const stopKeepAlive = this.clock.callEvery(apiLimits.keepAliveMs, () => response.write(': still here\n\n'));
    const isLast = (event: JobEvent): boolean => event.event === 'state' && isJobEnded(event.state);
    const options = { after, kinds, isLast, graceMs: 2 * apiLimits.eventsPollMs };
    try {
      close(response, await this.stream.follow(job, options, createSink(response), formatEvent));
    } finally {
      stopKeepAlive();
    }
  }

  @Serves(api.listEvents)
  async listEvents({ job: id, after, kinds, waitMs }: RequestOf<typeof api.listEvents>) {
    const job = id === clusterEvents ? clusterEvents : (await this.store.readJob(id)).record.spec.job;
    const query = { after, ...(kinds && { kinds }) };
    if (waitMs > 0) await this.stream.waitForEvent(job, query, waitMs);
    return (await this.bus.request(readEvents, { job, ...query, limit: eventsPerMessageMax })).body;
  }

  @Serves(api.listLogLines)
  async listLogLines({ job: id, ...query }: RequestOf<typeof api.listLogLines>) {
    const { job } = (await this.store.readJob(id)).record.spec;
    return collectLines(this.stream.readStoredEvents(job, logKinds, query.after), query);
  }

  @Serves(api.getLogs)
  async getLogs({ job: id, follow }: RequestOf<typeof api.getLogs>, @Res() response: Response): Promise<void> {
    const job = (await this.store.readJob(id)).record.spec.job;
    response.type('text/plain; charset=utf-8');
    if (!follow) {
      await sendPages(response, toPages(this.stream.readStoredEvents(job, logKinds), formatLog));
      return;
    }
    if (!startStream(response)) return;
    const options = { after: 0, kinds: logKinds, isLast: () => false, graceMs: apiLimits.logsGraceMs };
    close(response, await this.stream.follow(job, options, createSink(response), formatLog));
  }
}

async function* toPages(
  events: AsyncIterable<LoggedEvent>,
  render: (event: LoggedEvent) => string,
): AsyncGenerator<Uint8Array, void> {
  for await (const logged of events) yield Buffer.from(render(logged));
}

/** Closes a stream. If the stream is incomplete, aborts the connection, so that the client notices that data is missing. */
function close(response: Response, outcome: FollowOutcome): void {
  if (outcome === 'over') response.end();
  else response.destroy();
}

function parseLastEventId(request: Request): number {
  const given = request.get('last-event-id');
  if (given === undefined || given === '') return 0;
  if (/^\d{1,15}$/.test(given)) return Number(given);
  throw new Fault('REQUEST_INVALID', 'Last-Event-ID is not a valid event ID', {
    field: 'Last-Event-ID',
    expected: 'the `id` of a received event',
  });
}

/** Formats one server-sent event. JSON contains no line breaks, so one `data` line is enough. */
function formatEvent({ seq, event }: LoggedEvent): string {
  return `id: ${seq}\nevent: ${event.event}\ndata: ${JSON.stringify(event)}\n\n`;
}

/** Formats the lines of a log event. Each line starts with its node and part. */
function formatLog({ event }: LoggedEvent): string {
  if (event.event !== 'log') return '';
  return event.lines.map((line) => `[${event.node} ${describePart(event.part)}] ${line}\n`).join('');
}

import { Controller, Get, Inject, Param, Query, Res } from '@nestjs/common';
import type { JobsSummary, Report, SlotHistoryView, Timeline } from '@das/contracts';
import type { Clock } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import { BUS, CLOCK } from '@das/platform';
import type { Response } from 'express';
import { History } from './history.js';
import { LiveState } from './live-state.js';
import { LiveStream, parseSubjects } from './live-stream.js';
import { LiveUpdates } from './live-updates.js';
import { historyQuery, liveQuery, noQuery, parseQuery, summaryQuery, timelineQuery } from '../../openapi/query.js';
import { Timelines } from '../timeline/timelines.js';
import { createSink } from '../../shared/streaming.js';

/**
 * Interval of the event `here`, which is sent even if nothing has changed (ms). If a web page receives no event for 10 s, it considers the
 * connection lost.
 */
const stillHereMs = 5_000;

/** The data of the web page: one stream of changes, and the history of the cluster. */
@Controller('v1')
export class LiveController {
  readonly #updates: LiveUpdates;

  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly state: LiveState,
    private readonly history: History,
    private readonly timelines: Timelines,
    @Inject(BUS) private readonly bus: ServiceBus,
  ) {
    this.#updates = new LiveUpdates(clock, state);
  }

  /** Sends the current state of everything that the page watches, and then each change, until the client disconnects. */
  @Get('live')
  async watch(@Query() query: unknown, @Res() response: Response): Promise<void> {
    const subjects = parseSubjects(parseQuery(liveQuery, query).watch);
    response.set({ 'Cache-Control': 'no-store', 'X-Accel-Buffering': 'no' }).type('text/event-stream');
    response.flushHeaders();
    const sink = createSink(response);
    const stream = new LiveStream(this.state, subjects, sink, this.timelines, this.clock);
    // Without the message bus, the node gets no new data. The event `here` tells this to the page, so that the page can show a message.
    const sendHere = (): void =>
      sink.write(`event: here\ndata: ${JSON.stringify(this.bus.connected ? {} : { isBusAway: true })}\n\n`);
    if (!this.bus.connected) sendHere();
    const stops = [
      this.bus.onConnection(sendHere),
      this.clock.callEvery(stillHereMs, sendHere),
      this.#updates.add(stream),
    ];
    await sink.closed;
    for (const stop of stops) stop();
  }

  @Get('jobs/:id/timeline')
  getTimeline(@Param('id') id: string, @Query() query: unknown): Promise<Timeline> {
    return this.timelines.read(id, parseQuery(timelineQuery, query));
  }

  @Get('jobs/:id/report')
  getReport(@Param('id') id: string, @Query() query: unknown): Promise<Report> {
    parseQuery(noQuery, query);
    return this.timelines.readReport(id);
  }

  @Get('history')
  getHistory(@Query() query: unknown): Promise<SlotHistoryView> {
    return this.history.read(parseQuery(historyQuery, query).minutes);
  }

  @Get('jobs/summary')
  async summarizeJobs(@Query() query: unknown): Promise<JobsSummary> {
    const { hours } = parseQuery(summaryQuery, query);
    const summary = await this.state.getSummary();
    return { ...summary, hours: summary.hours.slice(-hours) };
  }
}

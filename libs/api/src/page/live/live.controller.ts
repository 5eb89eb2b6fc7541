import { Controller, Inject, Res } from '@nestjs/common';
import { type RequestOf, api } from '@das/contracts';
import type { Clock } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import { BUS, CLOCK } from '@das/platform';
import type { Response } from 'express';
import { History } from './history.js';
import { LiveState } from './live-state.js';
import { LiveStream, parseSubjects } from './live-stream.js';
import { LiveUpdates } from './live-updates.js';
import { Timelines } from '../timeline/timelines.js';
import { createSink, startStream } from '../../shared/streaming.js';
import { Serves } from '../../operations/serves.js';

/**
 * Interval of the event `here`, which is sent even if nothing has changed (ms). If a web page receives no event for 10 s, it considers the
 * connection lost.
 */
const stillHereMs = 5_000;

/** The data of the web page: one stream of changes, and the history of the cluster. */
@Controller()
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
  @Serves(api.watch)
  async watch({ watch }: RequestOf<typeof api.watch>, @Res() response: Response): Promise<void> {
    const subjects = parseSubjects(watch);
    response.set({ 'Cache-Control': 'no-store', 'X-Accel-Buffering': 'no' }).type('text/event-stream');
    if (!startStream(response)) return;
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

  @Serves(api.getTimeline)
  getTimeline({ job, ...period }: RequestOf<typeof api.getTimeline>) {
    return this.timelines.read(job, period);
  }

  @Serves(api.getReport)
  getReport({ job }: RequestOf<typeof api.getReport>) {
    return this.timelines.readReport(job);
  }

  @Serves(api.getHistory)
  getHistory({ minutes }: RequestOf<typeof api.getHistory>) {
    return this.history.read(minutes);
  }

  @Serves(api.listJobRows)
  listRows({ state: groups = [], ...filter }: RequestOf<typeof api.listJobRows>) {
    return this.state.listRows({ groups, ...filter });
  }

  @Serves(api.summarizeJobs)
  async summarizeJobs({ hours }: RequestOf<typeof api.summarizeJobs>) {
    const summary = await this.state.getSummary();
    return { ...summary, hours: summary.hours.slice(-hours) };
  }
}

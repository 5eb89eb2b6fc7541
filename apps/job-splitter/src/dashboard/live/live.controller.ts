import { Controller, Inject, Res } from '@nestjs/common';
import { type MissingServices, type RequestOf, api } from '@das/contracts';
import type { Cancel, Clock, JobId } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import { BUS, CLOCK } from '@das/platform';
import type { Response } from 'express';
import { MissingServicesService } from '../../cluster/missing-services.service.js';
import { HistoryService } from './history.service.js';
import { LiveStateService } from './live-state.service.js';
import { LiveStream, parseSubjects, type WatchedState } from './live-stream.js';
import { LiveUpdates } from './live-updates.js';
import { TimelinesService } from '../timeline/timelines.service.js';
import { type TextSink, createSink, startStream } from '../../shared/streaming.js';
import { type Call, Serves } from '../../operations/serves.js';
import { OwnersService } from '../../shared/owners.service.js';
import { type Identity, getCaller, getVisibleOwner } from '../../shared/caller.js';

/**
 * Interval of the event `here`, which is sent even if nothing has changed (ms). If a web page receives no event for 10 s, it considers the
 * connection lost.
 */
const stillHereMs = 5_000;
/** Number of resubmissions to which the page of a job links. */
const retriesMax = 3;

/** The data of the web page: one stream of changes, and the history of the cluster. */
@Controller()
export class LiveController {
  readonly #updates: LiveUpdates;

  constructor(
    private readonly owners: OwnersService,
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly state: LiveStateService,
    private readonly history: HistoryService,
    private readonly timelines: TimelinesService,
    private readonly services: MissingServicesService,
    @Inject(BUS) private readonly bus: ServiceBus,
  ) {
    this.#updates = new LiveUpdates(clock, state);
  }

  /** Sends the current state of everything that the page watches, and then each change, until the client disconnects. */
  @Serves(api.watch)
  async watch({ watch }: RequestOf<typeof api.watch>, @Res() response: Response): Promise<void> {
    const subjects = parseSubjects(watch);
    const caller = getCaller(response.req);
    if (subjects.job !== undefined) await this.owners.resolve(caller, subjects.job);
    response.set('Cache-Control', 'no-store').type('text/event-stream');
    if (!startStream(response)) return;
    const sink = createSink(response);
    const stream = new LiveStream(
      restrictState(this.state, this.owners, caller),
      subjects,
      sink,
      this.timelines,
      this.clock,
    );
    const stops = [...this.#reportOutages(sink), this.#updates.add(stream)];
    await sink.closed;
    for (const stop of stops) stop();
  }

  /** Without the message bus or a service, the other events may stop. So the event `here` reports these outages, and waits for nothing. */
  #reportOutages(sink: TextSink): Cancel[] {
    let services: MissingServices | undefined;
    let isOpen = true;
    const send = (): void => {
      const here = this.bus.connected ? { services } : { isBusAway: true };
      if (isOpen) sink.write(`event: here\ndata: ${JSON.stringify(here)}\n\n`);
    };
    const check = async (): Promise<void> => {
      const found = await this.services.read();
      const isChanged = found.missing.join() !== (services?.missing ?? []).join();
      services = found.missing.length > 0 ? found : undefined;
      if (isChanged) send();
    };
    if (!this.bus.connected) send();
    void check();
    return [
      this.bus.onConnection(send),
      this.clock.callEvery(stillHereMs, () => (send(), void check())),
      () => (isOpen = false),
    ];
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
  async getHistory({ minutes }: RequestOf<typeof api.getHistory>, { caller }: Call) {
    const history = await this.history.read(minutes);
    const own = await this.owners.filter(
      caller,
      history.jobs.map((row) => ({ job: row.id, row })),
    );
    const jobs = own.map(({ row }) => row);
    const hidden = history.jobs.filter((row) => !jobs.includes(row));
    const other = history.other.map((slots, step) => hidden.reduce((sum, row) => sum + (row.slots[step] ?? 0), slots));
    return { ...history, jobs, other };
  }

  @Serves(api.listJobRows)
  listRows({ state: groups = [], ...filter }: RequestOf<typeof api.listJobRows>, { caller }: Call) {
    return this.state.listRows({ groups, ...filter, owner: getVisibleOwner(caller) });
  }

  @Serves(api.listRetries)
  listRetries({ job }: RequestOf<typeof api.listRetries>, @Res({ passthrough: true }) { req }: Response) {
    const caller = getCaller(req);
    return this.state.listRows({
      groups: [],
      limit: retriesMax,
      retryOf: job as JobId,
      owner: getVisibleOwner(caller),
    });
  }

  @Serves(api.summarizeJobs)
  async summarizeJobs({ hours }: RequestOf<typeof api.summarizeJobs>, { caller }: Call) {
    const summary = await this.state.getSummary(getVisibleOwner(caller));
    return { ...summary, hours: summary.hours.slice(-hours) };
  }
}

/** Returns the shared state without the rows, alerts and changes of jobs that the caller cannot see. */
function restrictState(state: LiveStateService, owners: OwnersService, caller: Identity): WatchedState {
  const owner = getVisibleOwner(caller);
  if (owner === undefined) return state;
  return {
    getLiveJob: (id) => state.getLiveJob(id),
    getChanges: async () => owners.filter(caller, await state.getChanges()),
    async getCluster() {
      const cluster = await state.getCluster();
      return { ...cluster, alerts: await owners.filter(caller, cluster.alerts) };
    },
    async getLiveJobs() {
      const [{ now, rows: all, counts: total }, { counts }] = await Promise.all([
        state.getLiveJobs(),
        state.getSummary(owner),
      ]);
      const rows = (
        await owners.filter(
          caller,
          all.map((row) => ({ job: row.id, row })),
        )
      ).map(({ row }) => row);
      // The event has room for only some of the open jobs. The caller's own may be among the others.
      const listed = all.filter(({ state }) => state === 'running' || state === 'waiting').length;
      if (listed < total.running + total.waiting) return { now, rows, counts };
      const count = (group: string): number => rows.filter((row) => row.state === group).length;
      return { now, rows, counts: { ...counts, running: count('running'), waiting: count('waiting') } };
    },
  };
}

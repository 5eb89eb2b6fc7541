import {
  type ReplyOf,
  type RequestOf,
  appendEvents,
  findNewestEvent,
  readEvents,
  type JobEvent,
  limits,
} from '@das/contracts';
import { HandlesRequest, type CallContext } from '@das/messaging';
import { Controller } from '@nestjs/common';
import { markSender } from '@das/kernel';
import { EventsRepository } from './events.repository.js';
import { RolesService } from '../nodes/roles.service.js';

/** Handles the requests that append and read events. */
@Controller()
export class EventsController {
  constructor(
    private readonly events: EventsRepository,
    private readonly roles: RolesService,
  ) {}

  /** The notes of a worker get its name, so that no client shows them as advice of the cluster. */
  @HandlesRequest(appendEvents)
  async appendEvents(
    { events }: RequestOf<typeof appendEvents>,
    { from }: CallContext,
  ): Promise<ReplyOf<typeof appendEvents>> {
    const hasNotes = events.some(({ event }) => event.event === 'note');
    if (!hasNotes || !(await this.roles.isWorker(from))) return this.events.appendEvents({ events });
    return this.events.appendEvents({
      events: events.map(({ key, event }) => ({ key, event: markNote(event, from) })),
    });
  }

  @HandlesRequest(readEvents)
  readEvents(request: RequestOf<typeof readEvents>): Promise<ReplyOf<typeof readEvents>> {
    return this.events.readEvents(request);
  }

  @HandlesRequest(findNewestEvent)
  findNewestEvent(request: RequestOf<typeof findNewestEvent>): Promise<ReplyOf<typeof findNewestEvent>> {
    return this.events.findNewestEvent(request);
  }
}

const markNote = (event: JobEvent, sender: string): JobEvent =>
  event.event === 'note'
    ? { ...event, message: markSender(sender, event.message).slice(0, limits.messageChars) }
    : event;

import { type ReplyOf, type RequestOf, appendEvents, findNewestEvent, readEvents } from '@das/contracts';
import { HandlesRequest } from '@das/messaging';
import { Controller } from '@nestjs/common';
import { EventsRepository } from './events.repository.js';

/** Handles the requests that append and read events. */
@Controller()
export class EventsController {
  constructor(private readonly events: EventsRepository) {}

  @HandlesRequest(appendEvents)
  appendEvents(request: RequestOf<typeof appendEvents>): Promise<ReplyOf<typeof appendEvents>> {
    return this.events.appendEvents(request);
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

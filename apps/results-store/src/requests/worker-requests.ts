import { type JobEvent, type RequestOf, appendEvents, limits, sealObject } from '@das/contracts';
import { markSender } from '@das/kernel';

/**
 * Returns the request that the store performs if the sender is a worker, or undefined if the role makes no difference. The store verifies
 * the uploads of a worker. It marks its notes, so that no client shows them as advice of the cluster.
 */
export function toWorkerRequest<Request>(operation: string, request: Request, sender: string): Request | undefined {
  if (operation === sealObject.name) return { ...request, verify: true };
  if (operation !== appendEvents.name) return undefined;
  const { events } = request as RequestOf<typeof appendEvents>;
  if (events.every(({ event }) => event.event !== 'note')) return undefined;
  return { ...request, events: events.map(({ key, event }) => ({ key, event: markNote(event, sender) })) };
}

const markNote = (event: JobEvent, sender: string): JobEvent =>
  event.event === 'note'
    ? { ...event, message: markSender(sender, event.message).slice(0, limits.messageChars) }
    : event;

import { type MissingServices, listMissingServices, serviceReplyMsMax } from '@das/contracts';
import { type ServiceBus, isUnanswered } from '@das/messaging';

/** The job-splitter itself waits for the other services before it replies. */
const replyMs = 2 * serviceReplyMsMax;
const once = { once: true, tryMs: replyMs, timeoutMs: replyMs };

/**
 * Asks a job-splitter which services it misses. The one of this node comes first, because the replies of different nodes can differ, and
 * an alert needs a problem that lasts. Returns undefined if the message bus fails.
 */
export async function findMissingServices(bus: ServiceBus): Promise<MissingServices | undefined> {
  const { node } = bus;
  try {
    const reply = await bus
      .request(listMissingServices, {}, { ...once, node })
      .catch(() => bus.request(listMissingServices, {}, once));
    return reply.body;
  } catch (thrown) {
    return isUnanswered(thrown) ? { node, missing: ['job-splitter'] } : undefined;
  }
}

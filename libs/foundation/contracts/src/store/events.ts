import { z } from 'zod';
import type { Claim } from '../access/senders.js';
import { type JobEvent, clusterEvents, eventKindSchema, eventPageSchema, jobEventSchema } from '../events.js';
import { defineKeyedAnnouncement, defineOperation } from '../operation.js';
import { count, jobIdSchema } from '../values/ids.js';

/* The events of jobs. The store adds the state events itself, in the transaction that changes the state. */

/** Maximum number of events in one request or reply. */
export const eventsPerMessageMax = 1_000;

/** A worker writes only the logs, output and notes of its jobs. The last lines of a cancelled job arrive after its end. */
const claimEvent = (event: JobEvent): Claim => ({
  ran: event.job,
  recent: event.job,
  node: 'node' in event ? event.node : undefined,
  needsControl: event.job === clusterEvents || !['log', 'output', 'note'].includes(event.event),
});

/**
 * Appends events in order, in one transaction for each job. An event is dropped if its job already has an event with the same `key`. The
 * store does not wait for its disk, so a crash of the database can lose the newest events.
 */
export const appendEvents = defineOperation(
  'store.append-events',
  z.object({ events: z.array(z.object({ key: z.string().max(500), event: jobEventSchema })).max(eventsPerMessageMax) }),
  z.object({}),
  { from: 'worker', claims: ({ events }) => events.map(({ event }) => claimEvent(event)) },
);

/** Returns one page of the events of a job after the position `after`, in order. */
export const readEvents = defineOperation(
  'store.read-events',
  z.object({
    job: jobIdSchema,
    after: count('position of the last known event, or 0'),
    kinds: z.array(eventKindSchema).max(10).optional(),
    limit: z.int().min(1).max(eventsPerMessageMax),
  }),
  eventPageSchema,
);

/** Returns the position of the newest event of one kind, or 0. */
export const findNewestEvent = defineOperation(
  'store.find-newest-event',
  z.object({ job: jobIdSchema, kind: eventKindSchema }),
  z.object({ seq: z.int() }),
);

/** Notifies the followers of a job. The message may be lost, so they also poll. */
export const eventsAdded = defineKeyedAnnouncement(
  'store.events-added',
  z.object({ job: jobIdSchema }),
  ({ job }) => job,
  { from: 'authority' },
);

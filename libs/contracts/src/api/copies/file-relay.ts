import { z } from 'zod';
import { fileReplySchema, fileRequestSchema } from '../../access/file-requests.js';
import { aboutSender } from '../../access/senders.js';
import { defineKeyedAnnouncement, defineNodeOperation } from '../../operation.js';
import { attemptRefSchema } from '../../store/attempt.js';
import { jobIdSchema, nodeIdSchema } from '../../values/ids.js';

/* The relay is the API node at which the file service of a job polls. It passes requests and replies on, and stores nothing (ADR 83). */

/** The limits on which a node, the relay and the file service must agree. */
export const fileRelayLimits = {
  /** A node repeats a request that has no reply after this time (ms). */
  repeatMs: 10_000,
  /** A poll waits for requests for at most this time (ms). */
  pollMs: 2_000,
  /** The relay holds at most this number of requests of one job. */
  requestsPerJobMax: 1_024,
  /** Maximum size of the body of a poll (bytes). */
  pollBytesMax: 4 * 1024 * 1024,
} as const;

/** A request of a node, as the file service gets it. */
export const relayedRequestSchema = z.object({
  id: z.string().max(200).describe('stays the same when the node repeats the request'),
  node: nodeIdSchema,
  attempt: attemptRefSchema,
  request: fileRequestSchema,
});
export type RelayedRequest = z.infer<typeof relayedRequestSchema>;

/** The body of a poll of the file service. */
export const filePollSchema = z.strictObject({
  replies: z
    .array(z.object({ id: relayedRequestSchema.shape.id, reply: fileReplySchema }))
    .max(fileRelayLimits.requestsPerJobMax),
  working: z
    .array(relayedRequestSchema.shape.id)
    .max(fileRelayLimits.requestsPerJobMax)
    .describe('the requests whose replies will follow'),
  waits: z.boolean().describe('if no request is ready, the response waits up to 2 s for one'),
  isFirst: z.boolean().describe('the service has just started, so the nodes repeat what an earlier one has received'),
});
export type FilePoll = z.infer<typeof filePollSchema>;
export const filePollReplySchema = z.object({ requests: z.array(relayedRequestSchema) });

/**
 * Passes a request to the file service of the job. `again`: no service has answered here, or too many requests wait. `staleAttempt`: the
 * attempt is not a live attempt of the sender.
 */
export const relayFileRequest = defineNodeOperation(
  'copies',
  'ask',
  relayedRequestSchema.extend({ id: z.string().max(64) }),
  z.discriminatedUnion('outcome', [
    z.object({ outcome: z.literal('answered'), reply: fileReplySchema }),
    z.object({ outcome: z.enum(['again', 'staleAttempt']) }),
  ]),
  aboutSender,
);

/** The file service of a job polls at this node. The relay repeats the message about every 2 s. */
export const filesServed = defineKeyedAnnouncement(
  'copies.served',
  z.object({ job: jobIdSchema, node: nodeIdSchema }),
  ({ job }) => job,
  { to: 'worker', claims: aboutSender.claims },
);

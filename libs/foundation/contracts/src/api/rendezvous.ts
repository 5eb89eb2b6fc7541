import { z } from 'zod';
import { fallbackReasonSchema } from '../values/remote/fallback-reason.js';
import { aboutSender } from '../access/senders.js';
import { defineKeyedAnnouncement, defineNodeOperation } from '../operation.js';
import { attemptRefSchema } from '../store/attempt.js';
import { jobIdSchema, nodeIdSchema } from '../values/ids.js';

/*
 * The rendezvous is the API node at which the file service of a job polls. A node and the service both dial it, and it joins their connections to
 * one stream (ADR 27). It passes on their public keys, and cannot read the stream.
 */

/** The limits on which a node, the rendezvous and the file service must agree (ms). */
export const rendezvousLimits = {
  /** A poll waits for a node for at most this time. */
  pollMs: 5_000,
  /** Both ends must dial within this time after the offer. */
  dialMs: 10_000,
  /** A stream ends at this time after its node has last proven that it runs a part of the job. */
  leaseMs: 30_000,
} as const;

/** The target of each upgrade to a stream begins with this text. */
export const streamPath = '/v1/streams/';

const publicKey = z.base64().max(100).describe('X25519, as SPKI');
const streamOfferSchema = z.object({
  target: z
    .string()
    .regex(/^\/v1\/streams\/[\w.%-]{1,200}\/[\da-f]{32}$/)
    .describe('names the rendezvous and a ticket; any API node accepts one HTTP upgrade of this target'),
  publicKey,
});
/** The data with which one end dials. `publicKey` belongs to the other end. */
export type StreamOffer = z.infer<typeof streamOfferSchema>;

/** The body of a poll of the file service. A service sends either its key or a refusal. */
export const filePollSchema = z.strictObject({
  publicKey: publicKey.optional(),
  refusal: fallbackReasonSchema.optional().describe('the answer to all nodes'),
});
export type FilePoll = z.infer<typeof filePollSchema>;
export const filePollReplySchema = z.object({
  offers: z.array(streamOfferSchema.extend({ node: nodeIdSchema })),
});
export type FilePollReply = z.infer<typeof filePollReplySchema>;

/**
 * Asks for a stream to the file service of the job. Without `publicKey`, extends the lease of the open stream. `again`: no service polls
 * here. `staleAttempt`: the attempt is not a live attempt of the sender.
 */
export const openFileStream = defineNodeOperation(
  'remote-files',
  'open',
  z.object({ node: nodeIdSchema, attempt: attemptRefSchema, publicKey: publicKey.optional() }),
  z.discriminatedUnion('outcome', [
    streamOfferSchema.extend({
      outcome: z.literal('offered'),
      url: z.string().max(300).describe('of the rendezvous'),
    }),
    z.object({ outcome: z.literal('refused'), refusal: fallbackReasonSchema }),
    z.object({ outcome: z.enum(['extended', 'again', 'staleAttempt']) }),
  ]),
  aboutSender,
);

/** The file service of a job polls at this node. The rendezvous repeats the message with each poll. */
export const filesServed = defineKeyedAnnouncement(
  'remote-files.served',
  z.object({ job: jobIdSchema, node: nodeIdSchema }),
  ({ job }) => job,
  { to: 'worker', claims: aboutSender.claims },
);

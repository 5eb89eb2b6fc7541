import { z } from 'zod';
import { count } from '../ids.js';
import { limits } from '../limits.js';
import { fallbackTopicSchema } from '../node-statistics.js';

/** The measurements from which the leader learns the pace and the cost of a remote attempt (ADR 27). */
export const remoteProgressSchema = z.object({
  elapsedMs: z.number().min(0).describe('time since the attempt has got its slot (ms)'),
  waitedMs: z.number().min(0).describe('share of this time in which it has waited for the file service (ms)'),
  bytes: count('bytes that it has fetched'),
  requests: count('requests that it has sent to the file service'),
  mustStay: z.boolean().optional().describe('the node would decline a take-back'),
  refusal: z
    .object({ message: z.string().max(limits.messageChars), hint: z.string().optional(), topic: fallbackTopicSchema })
    .optional()
    .describe('the part could not fall back, because its items may have had effects; these items have failed'),
});
export type RemoteProgress = z.infer<typeof remoteProgressSchema>;

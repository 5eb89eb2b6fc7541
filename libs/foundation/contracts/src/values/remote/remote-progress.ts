import { z } from 'zod';
import { count } from '../ids.js';

/** The measurements from which the leader learns the pace and the cost of a remote attempt (ADR 27). */
export const remoteProgressSchema = z.object({
  elapsedMs: z.number().min(0).describe('time since the attempt has got its slot (ms)'),
  waitedMs: z.number().min(0).describe('share of this time in which it has waited for the file service (ms)'),
  bytes: count('bytes that it has fetched'),
  requests: count('requests that it has sent to the file service'),
  mustStay: z.boolean().optional().describe('the node would decline a take-back'),
});
export type RemoteProgress = z.infer<typeof remoteProgressSchema>;

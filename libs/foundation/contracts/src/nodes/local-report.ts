import { z } from 'zod';

/** The report of an executor for its supervisor, so that `das status` works without the cluster. */
export const localReportSchema = z.object({
  version: z.string().max(100),
  lacksSandbox: z.boolean().optional(),
  isConnected: z.boolean().describe('to the message bus'),
  slots: z.int(),
  attempts: z.int().describe('running or queued; up to 5 s old'),
  warning: z.string().max(1_000).optional().describe('why workers do not start, or why output is not committed'),
  epoch: z.string().max(64).optional().describe('as in the heartbeats of the executor'),
  stopNote: z.string().max(2_000).optional().describe('the running items that its stop waits for, or interrupts'),
});
export type LocalReport = z.infer<typeof localReportSchema>;

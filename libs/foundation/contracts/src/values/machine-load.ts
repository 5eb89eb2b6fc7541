import { z } from 'zod';

/** Load of the machine on which a node runs. */
export const machineLoadSchema = z.object({
  cpu: z.number().min(0).max(1).describe('share of the processor time in use since the previous heartbeat'),
  memoryBytes: z.number().describe('memory in use (bytes)'),
  memoryAllBytes: z.number(),
  diskBytes: z.number().optional().describe('free space on the disk of the data directory (bytes)'),
  diskAllBytes: z.number().optional(),
  upMs: z.number().describe('time since the start of the executor (ms)'),
});
export type MachineLoad = z.infer<typeof machineLoadSchema>;

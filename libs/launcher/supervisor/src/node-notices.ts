import { localReportSchema } from '@das/contracts';
import { z } from 'zod';

/** Messages that a node process sends over its IPC channel. */
export const noticeSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('configured') }),
  z.object({ kind: z.literal('started'), rest: z.string().optional() }),
  z.object({ kind: z.literal('brokers'), addresses: z.unknown() }),
  z.object({ kind: z.literal('report'), report: localReportSchema }),
  z.object({ kind: z.literal('services'), pids: z.record(z.string(), z.int()) }),
  z.object({ kind: z.literal('retired'), message: z.string() }),
  z.object({ kind: z.literal('progress'), message: z.string() }),
  z.object({
    kind: z.literal('failed'),
    message: z.string(),
    isFinal: z.boolean().optional(),
    refusal: z.object({ cause: z.string(), next: z.string() }).optional(),
  }),
]);

import { z } from 'zod';
import { count, jobIdSchema } from '../values/ids.js';
import { commandRunSchema, jobStateSchema } from '../job.js';
import { defineKeyedAnnouncement, defineOperation } from '../operation.js';
import { outputStreams } from '../values/output/frames.js';

/* The output of commands that run once. Clients can read it while the command runs. The bytes are numbered from 0, across both streams. */

const commandResult = commandRunSchema.pick({
  node: true,
  exitCode: true,
  signal: true,
  cpuMs: true,
  memoryBytes: true,
  droppedBytes: true,
});

/**
 * Appends output to the job of a command. The raw bytes of the request are frames (at most one page). Clients can read them immediately.
 * Output is also accepted after the job has ended, because a cancelled command can write output until it has stopped. Idempotent.
 */
export const appendCommandOutput = defineOperation(
  'store.append-command-output',
  z.object({
    job: jobIdSchema,
    from: count('number of the first byte'),
    stdoutBytes: count('number of earlier bytes of the standard output'),
    run: commandResult
      .extend({
        startedAgoMs: z.number().min(0).describe('time since the command started (ms)'),
        endedAgoMs: z.number().min(0).optional().describe('time since the command ended (ms)'),
      })
      .optional()
      .describe('state of the command, if it has started or ended since the last request'),
  }),
  z.object({ outcome: z.enum(['stored', 'jobDeleted']) }),
  { from: 'worker', claims: ({ job, run }) => ({ ran: job, node: run?.node }) },
);

/**
 * Returns at most one page of a command's output as raw frames, starting at the byte with the number `from`. If `stream` is set, `from`
 * counts only the bytes of this stream. The reply may also contain frames of the other stream, which the caller must ignore.
 */
export const readCommandOutput = defineOperation(
  'store.read-command-output',
  z.object({ job: jobIdSchema, from: count('number of the first byte'), stream: z.enum(outputStreams).optional() }),
  z.object({
    from: count('number of the first byte in the reply, over both streams; it may be lower than the requested one'),
    stdoutBytes: count('number of earlier bytes of the standard output'),
    more: z.boolean().describe('more output is stored already'),
    state: jobStateSchema,
    run: commandRunSchema.optional(),
    endedAgoMs: z.number().optional().describe('time since the job ended (ms)'),
  }),
);

/** Notifies clients that read the output of a command. The message may be lost, so they also poll. */
export const commandOutputStored = defineKeyedAnnouncement(
  'store.command-output-stored',
  z.object({ job: jobIdSchema }),
  ({ job }) => job,
  {
    from: 'authority',
  },
);

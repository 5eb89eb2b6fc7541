/* The result of a command that runs for one item: the bytes of its two streams, and how it ended (ADR 24). */
import { z } from 'zod';
import { count, crc32Schema, digestSchema, nodeIdSchema } from '../ids.js';

/** Sizes up to which the bytes of a stream are a part of the result (bytes). Anything larger is an object. */
export const inlineOutput = { textBytesMax: 1024 * 1024, binaryBytesMax: 64 * 1024 } as const;

const size = count('number of bytes');

export const outputBytesSchema = z
  .union([
    z.string(),
    z.object({ $bytes: size, base64: z.base64() }),
    z.object({
      $bytes: size,
      sha256: digestSchema.describe('the object with the bytes: GET /v1/objects/{sha256}'),
      crc32: crc32Schema.optional(),
    }),
  ])
  .describe('text of up to 1 MiB as a string; any other bytes in the tagged form');
export type OutputBytes = z.infer<typeof outputBytesSchema>;
/** The bytes of a stream that are an object. */
export type OutputObject = Extract<OutputBytes, { sha256: string }>;

/** How the process of an item ended, as its worker reports it. A process that was killed together with its worker has no ending. */
export const itemEndingSchema = z.object({
  exitCode: z.int().min(0).max(255).optional(),
  signal: z.string().max(20).optional().describe('signal that ended the command, for example SIGTERM'),
  startedAt: z.number().optional().describe('with `command.timed`: ms since 1970, clock of the node'),
  runMs: z.number().optional().describe('with `command.timed`: duration (ms)'),
  slot: z.int().min(1).optional().describe('with `command.timed`: the value of `{%}`'),
  skipped: z.literal(true).optional().describe('the item is in `command.skip`, and has not run'),
});
export type ItemEnding = z.infer<typeof itemEndingSchema>;

export const itemOutputSchema = z.object({
  stdout: outputBytesSchema,
  stderr: outputBytesSchema,
  ...itemEndingSchema.shape,
  node: nodeIdSchema.optional().describe('with `command.timed`'),
  run: z.string().max(64).optional().describe('with `command.live`: `run` of the events that have shown these bytes'),
});
export type ItemOutput = z.infer<typeof itemOutputSchema>;

export const outcomeLineSchema = z.object({
  item: count('number of the item'),
  value: z.union([itemOutputSchema, outputBytesSchema]).optional(),
  error: z.object({ code: z.string(), message: z.string(), output: itemOutputSchema.optional() }).optional(),
});
export type OutcomeLine = z.infer<typeof outcomeLineSchema>;

/** Output that is not committed yet, in memory and on disk. */
export const pendingOutputSchema = z.object({
  memoryBytes: count('size of the output in memory (bytes)'),
  spooledBytes: count('size of the output on disk (bytes)'),
  spooled: count('number of attempts whose output is on disk'),
  torn: count('number of incomplete or damaged output files since the start of the executor'),
  full: z.boolean().describe('memory and disk limits are reached, so the node starts no new attempts'),
  warning: z.string().max(1_000).optional().describe('problem with the output, and how to fix it'),
});
export type PendingOutput = z.infer<typeof pendingOutputSchema>;

/* The bytes in which the results of a part are recorded: a line of JSON, and then the bytes of its rows. */
import { Fault, outputRowSchema, partOutcomeSchema } from '@das/contracts';
import { tryOr } from '@das/kernel';
import { z } from 'zod';
import type { Commit, RecordedPart, FilledRow } from '@das/executor-core';

const headSchema = z.object({ outcome: partOutcomeSchema, rows: z.array(outputRowSchema) });

export function encodeResults({ request, keepsOutput }: Commit, filled: readonly FilledRow[]): Buffer {
  const kept = keepsOutput ? filled : [];
  const head = JSON.stringify({ outcome: request, rows: kept.map(({ row }) => row) });
  return Buffer.concat([Buffer.from(`${head}\n`), ...kept.flatMap(({ chunks }) => chunks)]);
}

/** Fails the job, because the files are in a state from which the items must not start again. */
export const createReplayFault = (message: string): Fault =>
  new Fault('WORKSPACE_UNAVAILABLE', message, { hint: 'check these files before you run the items again' });

/** @throws Fault if the changes were not made completely, or if the results are damaged. */
export function decodeResults(results: Buffer, failure?: string): RecordedPart {
  if (failure !== undefined) throw createReplayFault(failure);
  let at = results.indexOf('\n') + 1;
  const head = tryOr(() => headSchema.parse(JSON.parse(results.toString('utf8', 0, at))), undefined);
  const rows = head?.rows.map((row) => ({ row, chunks: [results.subarray(at, (at += row.bytes))] }));
  if (head === undefined || rows === undefined || at !== results.length)
    throw createReplayFault('its items have changed your files on another machine, but their results are damaged');
  return { outcome: head.outcome, rows };
}

/* The bytes in which the results of a part are recorded: a line of JSON, and then the bytes of its rows. */
import { Fault, type JobAttempt, outputRowSchema, partOutcomeSchema } from '@das/contracts';
import type { Commit, FilledRow, RecordedPart } from '@das/execution';
import { tryOr } from '@das/kernel';
import { z } from 'zod';
import type { ServiceLine } from './service-line.js';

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

/** Fences the earlier attempts of a part, and fetches the results that one of them has recorded. @throws the failure of the line; Fault. */
export async function recoverResults(line: ServiceLine, committed: JobAttempt[]): Promise<RecordedPart | undefined> {
  const pages: Uint8Array[] = [];
  for (let offset = 0; ;) {
    const reply = await line.ask({ ask: 'recover', offset, committed }, 'done', 'recover');
    if (reply.answer === 'done') return undefined;
    const page = reply.content;
    pages.push(page);
    offset += page.length;
    if (offset >= reply.resultBytes || page.length === 0) return decodeResults(Buffer.concat(pages), reply.failure);
  }
}

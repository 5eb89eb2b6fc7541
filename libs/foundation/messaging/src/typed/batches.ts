/*
 * Requests or announcements that a service sends at the same moment can share one message. Its payload is then a JSON array of entries
 * instead of an object, and the raw bytes of the entries follow each other. The receiver checks and handles each entry on its own.
 */
import process from 'node:process';
import { Fault, type Problem, parseValid } from '@das/contracts';
import { z } from 'zod';
import type { BusMessage } from '../ports/message-bus.js';

export const entriesMax = 128;
/** Maximum size of the entries of one message (about bytes). Their replies can be twice as large, and still fit into a message. */
export const entryBytesMax = 256 * 1024;

/** A message that waits for its batch. */
export interface Entry {
  readonly json: string;
  readonly raw?: Uint8Array | undefined;
  readonly traceparent: string | undefined;
}

export const measureEntry = ({ json, raw }: Entry): number => json.length + (raw?.length ?? 0);

/** Resolves after all promises that are ready have continued, and before any further input is read. */
export const waitForSiblings = (): Promise<void> =>
  new Promise((resolve) => queueMicrotask(() => process.nextTick(resolve)));

export function encodeEntries(entries: readonly Entry[]): Pick<BusMessage, 'payload' | 'raw'> {
  const texts = entries.map(
    ({ json, raw, traceparent = '' }) => `{"body":${json},"bytes":${raw?.length ?? 0},"traceparent":"${traceparent}"}`,
  );
  const raws = entries.flatMap(({ raw }) => raw ?? []);
  return { payload: Buffer.from(`[${texts.join()}]`), ...(raws.length > 0 && { raw: Buffer.concat(raws) }) };
}

const entriesSchema = z.compile(
  z.array(z.object({ body: z.unknown(), bytes: z.int().min(0), traceparent: z.string().max(100) })).max(entriesMax),
);

/** One request or announcement as it was received. */
export interface ReceivedEntry {
  readonly body: unknown;
  readonly raw: Uint8Array;
  readonly traceparent: string | undefined;
}

/** @throws Fault REQUEST_INVALID. */
export function decodeEntries(body: unknown, raw: Uint8Array): ReceivedEntry[] {
  let end = 0;
  const entries = parseValid(entriesSchema, body, 'the batch').map(({ body, bytes, traceparent }) => ({
    body,
    raw: raw.subarray(end, (end += bytes)),
    traceparent: traceparent || undefined,
  }));
  if (end === raw.length) return entries;
  throw new Fault(
    'REQUEST_INVALID',
    `the entries of the batch have ${end} raw bytes, but the message has ${raw.length}`,
  );
}

/** The reply to one entry of a batch of requests. */
export interface EntryReply {
  readonly body?: unknown;
  readonly problem?: Problem | undefined;
}

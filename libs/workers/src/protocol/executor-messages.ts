import type { BlockHead } from '@das/contracts';
import type { Work } from '../ports/work.js';
import type { ScriptJob, ScriptText } from '../ports/script.js';
import { createFrame, createJsonFrame, createNumberedFrame } from './frames.js';

/** The content of the first message for a worker. It depends on the language. */
export type WorkerStart = Readonly<Record<string, unknown>>;

/** The messages for a worker. It trusts them, and does not validate them. */
export type ExecutorMessage =
  | { readonly type: 'start'; readonly json: WorkerStart }
  | { readonly type: 'inspect'; readonly json: ScriptText & { readonly folder: string | undefined } }
  | { readonly type: 'load'; readonly json: ScriptJob }
  | { readonly type: 'helper'; readonly bytes: Uint8Array }
  | { readonly type: 'begin'; readonly json: ReturnType<typeof toWorkHead> }
  /** `number`: for `map`, the number of items in the page. For a step, their bucket. */
  | { readonly type: 'page'; readonly number: number; readonly bytes: Uint8Array }
  | { readonly type: 'earlierBlocks'; readonly json: readonly BlockHead[] }
  | { readonly type: 'inputEnded' }
  | { readonly type: 'blockStored' }
  | { readonly type: 'reply'; readonly json: object };

export const executorLetters: Readonly<Record<ExecutorMessage['type'], string>> = {
  start: 'S',
  inspect: 'I',
  load: 'L',
  helper: 'T',
  begin: 'B',
  page: 'D',
  earlierBlocks: 'H',
  inputEnded: 'E',
  blockStored: 'A',
  reply: 'V',
};

export function encodeMessage(message: ExecutorMessage): Buffer[] {
  const letter = executorLetters[message.type];
  if ('json' in message) return createJsonFrame(letter, message.json);
  if ('number' in message) return createNumberedFrame(letter, message.number, message.bytes);
  return 'bytes' in message ? createFrame(letter, message.bytes) : createFrame(letter);
}

/** Returns the fields of a part that the worker reads in `main.py` or `main.mjs`. */
export function toWorkHead(work: Work) {
  const { kind, part, attempt, traceparent, range } = work;
  const head = { kind, part, attempt, traceparent, from: range.from, to: range.to };
  if (work.kind === 'gather') return { ...head, merge: work.merge, keyed: work.keyed };
  if (work.kind === 'main') return { ...head, hasInput: work.pages !== undefined };
  if (work.kind === 'split') return { ...head, itemsMax: work.itemsMax };
  if (work.kind !== 'map') return head;
  const { buckets, runMs, startsAhead, overlap, journal, jobSlot, endsAtFailure } = work;
  const base = 'base' in work.items ? work.items.base : undefined;
  return { ...head, buckets, base, runMs, startsAhead, overlap, journal, jobSlot, endsAtFailure };
}

import type { BlockHead, Range } from '@das/contracts';
import type { PlacedWork } from '../ports/places.js';
import type { Work } from '../ports/work.js';
import type { ScriptJob, ScriptText } from '../ports/script.js';
import { createFrame, createJsonFrame, createNumberedFrame } from './frames.js';

/** The content of the first message for a worker. It depends on the language. */
export type WorkerStart = Readonly<Record<string, unknown>>;

export type InspectHead = ScriptText & { readonly folder: string | undefined };

type HeadOf<Kind> = Range & Omit<Extract<Work, { kind: Kind }>, 'range' | 'items' | 'pages' | 'readStored'>;

/** A part without its input. */
export type WorkHead =
  | (HeadOf<'map'> & { readonly base: number | undefined })
  | HeadOf<'split'>
  | HeadOf<'reduce'>
  | HeadOf<'gather'>
  | (HeadOf<'main'> & { readonly hasInput: boolean });

/** The IDs of a worker's items ascend, and it starts them in this order. */
export type PlaceHead = PlacedWork & { readonly id: number };

/** The messages for a worker. It trusts them, and does not validate them. */
export type ExecutorMessage =
  | { readonly type: 'start'; readonly json: WorkerStart }
  | { readonly type: 'inspect'; readonly json: InspectHead }
  | { readonly type: 'load'; readonly json: ScriptJob }
  | { readonly type: 'helper'; readonly bytes: Uint8Array }
  | { readonly type: 'begin'; readonly json: WorkHead }
  /** `number`: for `map`, the number of items in the page. For a step, their bucket. */
  | { readonly type: 'page'; readonly number: number; readonly bytes: Uint8Array }
  | { readonly type: 'earlierBlocks'; readonly json: readonly BlockHead[] }
  | { readonly type: 'inputEnded' }
  | { readonly type: 'blockStored' }
  | { readonly type: 'place'; readonly json: PlaceHead }
  | { readonly type: 'cancel'; readonly json: { readonly id: number } }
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
  place: 'P',
  cancel: 'G',
};

export function encodeMessage(message: ExecutorMessage): Buffer[] {
  const letter = executorLetters[message.type];
  if ('json' in message) return createJsonFrame(letter, message.json);
  if ('number' in message) return createNumberedFrame(letter, message.number, message.bytes);
  return 'bytes' in message ? createFrame(letter, message.bytes) : createFrame(letter);
}

/** Returns the fields of a part that the worker reads in `main.py` or `main.mjs`. */
export function toWorkHead(work: Work): WorkHead {
  const { kind, job, context, part, attempt, isRepeat, traceparent, range } = work;
  const head = { job, context, part, attempt, isRepeat, traceparent, from: range.from, to: range.to };
  if (kind === 'gather') return { kind, ...head, merge: work.merge, keyed: work.keyed };
  if (kind === 'main') return { kind, ...head, hasInput: work.pages !== undefined };
  if (kind === 'split') return { kind, ...head, itemsMax: work.itemsMax };
  if (kind === 'reduce') return { kind, ...head };
  const { buckets, runMs, startsAhead, overlap, batchSize, journal, jobSlot, endsAtFailure, mayHaveEffects } = work;
  const base = 'base' in work.items ? work.items.base : undefined;
  const calls = { runMs, startsAhead, overlap, batchSize };
  return { kind, ...head, ...calls, buckets, base, journal, jobSlot, endsAtFailure, mayHaveEffects };
}

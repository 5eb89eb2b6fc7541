/*
 * Recovers the outcomes that a worker has recorded in its state file, but has not sent. A record is [u64 item][frame]. The worker's side is in
 * nodejs/records.mjs and python/das_worker/records.py. The script can write to the file, so a record is validated like a message.
 */
import { limits } from '@das/contracts';
import { tryOr } from '@das/kernel';
import type { ScriptFailure } from '../core/failures.js';
import type { WorkSink } from '../ports/work.js';
import type { Frame } from './frames.js';
import { type CheckedWork, RunReceiver } from './run-receiver.js';
import { bytesMaxByLetter, workerMessages } from './worker-messages.js';

const headBytes = 13;
const { results, pairs, itemFailed, itemSucceeded } = workerMessages;
const outcomeLetters: readonly string[] = [results, pairs, itemFailed, itemSucceeded].map(({ letter }) => letter);
/** A record with this letter is a step of an item, such as one call of a chunk of the Python client. */
const pieceLetter = 'P';

interface Recorded {
  /** The first outcome of each item. An item that was given up can still end later. */
  readonly outcomes: Map<number, Frame>;
  readonly pieces: Map<number, Buffer[]>;
}

/** Ignores the items before `from`, and all that follows an incomplete record. */
function parseRecords(records: Buffer, from: number): Recorded {
  const recorded: Recorded = { outcomes: new Map(), pieces: new Map() };
  const { outcomes, pieces } = recorded;
  for (let at = 0, end; at + headBytes <= records.length; at = end) {
    end = at + headBytes + records.readUInt32LE(at + 8);
    if (end > records.length) break;
    const item = Number(records.readBigUInt64LE(at));
    const letter = String.fromCharCode(records.readUInt8(at + 12));
    const payload = records.subarray(at + headBytes, end);
    if (item < from || outcomes.has(item)) continue;
    if (letter === pieceLetter) (pieces.get(item) ?? pieces.set(item, []).get(item)!).push(payload);
    else if (outcomeLetters.includes(letter) && payload.length <= bytesMaxByLetter.get(letter)!)
      outcomes.set(item, { letter, payload });
  }
  return recorded;
}

/**
 * Returns the records with the outcomes of the items from `from` on, as many as fit into `bytesMax`. `edit` gets each failure, so that it can
 * hide secrets.
 */
export function selectRecords(
  records: Buffer,
  from: number,
  bytesMax: number,
  edit: (failure: ScriptFailure) => ScriptFailure,
): Buffer {
  const selected: Buffer[] = [];
  let bytes = 0;
  for (const [item, frame] of parseRecords(records, from).outcomes) {
    const editFailure = () => Buffer.from(JSON.stringify(edit(itemFailed.decode(frame.payload))));
    const payload = frame.letter === itemFailed.letter ? tryOr(editFailure, undefined) : frame.payload;
    if (payload === undefined || bytes + headBytes + payload.length > bytesMax) continue;
    const head = Buffer.alloc(headBytes, frame.letter);
    head.writeBigUInt64LE(BigInt(item));
    head.writeUInt32LE(payload.length, 8);
    selected.push(head, payload);
    bytes += headBytes + payload.length;
  }
  return Buffer.concat(selected);
}

/**
 * Passes the recorded outcomes of `work.range` to the sink, in order. An item without one is reported as interrupted if a later item has one, or
 * if it has recorded pieces. @throws the errors of the sink.
 */
export async function replayRecords(
  records: Buffer,
  work: CheckedWork & { readonly batchSize?: number | undefined },
  sink: WorkSink,
): Promise<void> {
  const { from, to } = work.range;
  const { outcomes, pieces } = parseRecords(records, from);
  let gaps = 0;
  let hasPassedPieces = false;
  const { batchSize } = work;
  const gapsMax = batchSize === undefined ? limits.itemsPerSlotMax : limits.batchedItemsMax;
  for (let item = from; item < to && gaps < gapsMax; item += 1) {
    const frame = outcomes.get(item);
    outcomes.delete(item);
    const range = { from: item, to: Math.min(to, item + (batchSize ?? 1)) };
    const next = frame && (await replayFrame(frame, { ...work, range }, sink));
    if (next !== undefined) {
      item = next - 1;
      continue;
    }
    const own: Buffer[] | undefined = hasPassedPieces ? undefined : pieces.get(item);
    if (outcomes.size === 0 && own === undefined) return;
    gaps += 1;
    hasPassedPieces ||= own !== undefined;
    await sink.addFailure(item, toInterrupted(own));
  }
}

function toInterrupted(pieces: readonly Buffer[] | undefined): ScriptFailure {
  const text = pieces && Buffer.concat(pieces).toString('base64');
  const fits = text !== undefined && text.length <= limits.piecesCharsMax;
  return { code: 'ITEM_INTERRUPTED', message: 'stopped', isGivenUp: true, ...(fits && { pieces: text }) };
}

const ignore = (): void => undefined;

/** Resolves with the item after those of the frame, or with undefined if the frame is invalid. */
function replayFrame(frame: Frame, work: CheckedWork, sink: WorkSink): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    const resume = (): void => resolve(receiver.next);
    const controls = { confirmBlock: ignore, onAsked: ignore, onAnswered: ignore, pause: ignore, resume };
    const receiver = new RunReceiver(work, sink, controls);
    receiver.end.catch(reject);
    try {
      receiver.handleFrame(frame);
      if (!receiver.paused) resume();
    } catch {
      resolve(undefined);
    }
  });
}

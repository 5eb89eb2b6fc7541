/** Builds the frames that report the outcomes of items. The worker sends such a frame, or first keeps it as a record. */
import { createFrame, messages, u32 } from './channel.mjs';
import { NotJson, resultBytesMax } from './encode.mjs';
import { itemChars, scrub, short } from './failures.mjs';

/** Returns the frame with the result of one item. @throws NotJson if it is too large. */
export function createResultFrame(line) {
  const raw = Buffer.from(`${line}\n`);
  if (raw.length > resultBytesMax)
    throw new NotJson(`the result has ${raw.length - 1} bytes; the limit is ${resultBytesMax}`);
  return createFrame(messages.results, u32(1), raw);
}

/** `parts`: [[bucket, lines]] with the pairs of these items. */
export function createPairsFrame(items, parts) {
  const head = Buffer.from(JSON.stringify({ items, buckets: parts.map(([bucket, raw]) => [bucket, raw.length]) }));
  return createFrame(messages.pairs, u32(head.length), head, ...parts.map(([, raw]) => raw));
}

/** `text` shows the item. */
export function createFailureFrame(item, failure, text) {
  const more = text === undefined ? {} : { itemText: scrub(short(text, itemChars)) };
  return createFrame(messages.itemFailed, Buffer.from(JSON.stringify({ ...failure, item, ...more })));
}

export function textOf(item) {
  try {
    return JSON.stringify(item) ?? String(item);
  } catch {
    return `(${typeof item})`;
  }
}

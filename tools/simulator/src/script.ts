import { createHash } from 'node:crypto';
import type { BlockHead, Failure, JobSpec } from '@das/contracts';
import { type JobPlan, keys } from './workload.js';

/* The functions of the simulated scripts. They give the same results on every node and in a sequential run. */

const encoder = new TextEncoder();
const decoder = new TextDecoder();
export const encodeText = (text: string): Uint8Array => encoder.encode(text);
export const decodeText = (bytes: Uint8Array): string => decoder.decode(bytes);
/** Returns the lines of an NDJSON text. */
export const splitLines = (text: string): string[] => (text === '' ? [] : text.slice(0, -1).split('\n'));
export const joinLines = (lines: readonly string[]): string => lines.map((line) => `${line}\n`).join('');

/** Returns the stored text of an item. `unstable` means that `split` returns other items in this try, see `JobPlan.unstableTries`. */
export const formatItem = (item: number, unstable: boolean): string => `"${unstable ? 'u' : 'v'}${item}"`;

export const mapLine = (text: string): string => `"r${text.slice(1)}`;
export const parseKey = (text: string): number => Number(text.slice(2, -1)) % keys;
export const chooseBucket = (key: number, buckets: number): number => key % buckets;
export const toPairLine = (text: string): string => `[${parseKey(text)},${text}]`;
export const createMainLines = (spec: JobSpec): string[] => [`"main of ${spec.job}"`, '"done"'];
export const gatherLine = (line: string): string => `["g",${line}]`;

/** Groups the lines of one bucket by key. Returns one line for each key, in key order. */
export function reduceLines(pairs: readonly string[]): string[] {
  const values = new Map<number, string[]>();
  for (const line of pairs) {
    const comma = line.indexOf(',');
    const key = Number(line.slice(1, comma));
    values.set(key, [...(values.get(key) ?? []), line.slice(comma + 1, -1)]);
  }
  return mergeLines([...values].map(([key, list]) => `{"key":${key},"value":[${list.join(',')}]}`));
}

/** Merges the lines of several buckets in key order. */
export const mergeLines = (lines: readonly string[]): string[] =>
  [...lines].sort((a, b) => Number(/\d+/.exec(a)) - Number(/\d+/.exec(b)));

export const createFailure = (item: number): Failure & { readonly item: number } => ({
  code: 'ITEM_RAISED',
  message: `item ${item} raises`,
  item,
});

/** Returns the blocks that `split` or an upload stores. With `unstable`, the blocks contain other items than usual. */
export function createBlocks(plan: JobPlan, unstable: boolean): { head: BlockHead; raw: Uint8Array }[] {
  const items = unstable ? Math.floor(plan.items / 2) + 1 : plan.items;
  const blocks = [];
  for (let from = 0; from < items; from += plan.blockItems) {
    const to = Math.min(items, from + plan.blockItems);
    const text = joinLines(Array.from({ length: to - from }, (_, i) => formatItem(from + i, unstable)));
    const digest = createHash('sha256').update(text).digest('hex');
    blocks.push({ head: { no: blocks.length, from, to, digest }, raw: encodeText(text) });
  }
  return blocks;
}

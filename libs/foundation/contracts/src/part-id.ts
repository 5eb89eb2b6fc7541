import type { PartKind } from './part.js';
import type { PartId } from '@das/kernel';

/** The values that the ID of a part contains. */
export interface PartName {
  readonly kind: PartKind;
  readonly from: number;
  readonly to: number;
  readonly tries: number;
}

const pattern = /^(split|map|reduce|gather|main):(0|[1-9]\d{0,15})-(0|[1-9]\d{0,15})(?:~([1-9]\d{0,5}))?$/;

/**
 * Returns the ID of a part, e.g. `map:0-16`, or `map:5-6~1` for the second try. Two leaders that create the same part give it the same ID.
 */
export function formatPartId(kind: PartKind, from: number, to: number, tries: number): PartId {
  return `${kind}:${from}-${to}${tries === 0 ? '' : `~${tries}`}` as PartId;
}

/** Parses an ID. Returns undefined if {@link formatPartId} cannot have created it. */
export function parsePartId(id: string): PartName | undefined {
  const match = pattern.exec(id);
  if (!match) return undefined;
  const [, kind, from, to, tries] = match;
  return { kind: kind as PartKind, from: Number(from), to: Number(to), tries: Number(tries ?? 0) };
}

/** Names an item for people. Messages count from 1, like `{#}`, and the API counts from 0. */
export const nameItem = (item: number): string => `item ${item + 1}`;

/** Names the work of a part for people: `item 5`, `items 1-16` (both included), `reduce 3` (a bucket) or a step such as `gather`. */
export function describePart(id: string): string {
  const name = parsePartId(id);
  if (name === undefined) return id;
  const { kind, from, to } = name;
  if (kind === 'map') return to - from === 1 ? nameItem(from) : `items ${from + 1}-${to}`;
  return kind === 'reduce' ? `reduce ${from}` : kind;
}

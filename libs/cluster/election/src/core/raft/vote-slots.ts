import { type NodeId, calculateCrc } from '@das/kernel';
import type { Vote } from './types.js';

/**
 * Content of one of the two files that store a node's vote. The files are written alternately, so that an interrupted write leaves one of
 * them intact.
 */
export interface Slot {
  readonly vote: Vote;
  /** Number of the write. The file with the higher number contains the current vote. */
  readonly n: number;
}

const format = 'das-vote-1';
const line = /^(das-vote-1 (\d{1,16}) (\d{1,16}) ([A-Za-z0-9_-]{1,64}|\.)) ([0-9a-f]{8})\n$/;

/** Returns one line of text: format, number of the write, round, vote (`.`: none), checksum. */
export function encodeSlot({ vote, n }: Slot): string {
  const text = `${format} ${n} ${vote.round} ${vote.votedFor ?? '.'}`;
  return `${text} ${calculateCrc(text)}\n`;
}

/** Parses the text of a file. Returns undefined if the text is incomplete, damaged or in another format. */
function decodeSlot(text: string): Slot | undefined {
  const match = line.exec(text);
  if (match === null || calculateCrc(match[1] as string) !== match[5]) return undefined;
  const n = Number(match[2]);
  const round = Number(match[3]);
  if (!Number.isSafeInteger(n) || !Number.isSafeInteger(round)) return undefined;
  return { n, vote: { round, votedFor: match[4] === '.' ? undefined : (match[4] as NodeId) } };
}

/** Returns the newest valid content of the two files. A text is undefined if its file does not exist. */
export function readSlots(texts: readonly (string | undefined)[]): Slot | 'empty' | 'corrupt' {
  if (texts.every((text) => text === undefined)) return 'empty';
  const slots = texts
    .flatMap((text) => (text === undefined ? [] : [decodeSlot(text)]))
    .filter((slot) => slot !== undefined);
  const [newest] = slots.sort((a, b) => b.n - a.n);
  return newest ?? 'corrupt';
}

/** Returns whether the vote `next` may replace `last`. Rounds never decrease, and a vote cannot be changed within its round. */
export function mayFollow(last: Vote, next: Vote): boolean {
  if (next.round !== last.round) return next.round > last.round;
  return last.votedFor === undefined || last.votedFor === next.votedFor;
}

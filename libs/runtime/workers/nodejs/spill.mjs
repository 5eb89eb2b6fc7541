/** Stores lines in files in the worker's folder. The lines can be read repeatedly, and need not fit in memory. */
import { closeSync, openSync, readSync, unlinkSync, writeSync } from 'node:fs';
import { linesOf, newline } from './encode.mjs';
import { decodeExact } from './exact.mjs';
import { compare } from './keys.mjs';

/** The worker's own folder. The script may later change to a read-only one. */
const folder = process.cwd();
/** Maximum size of one file (bytes). So a step also works on a node that limits the size of files. */
const fileBytes = 512 * 1024 * 1024;
const readBytes = 256 * 1024;
/** Size of the read buffer of each bucket while many buckets are merged (bytes). */
const mergeReadBytes = 32 * 1024;

/**
 * Stores data in order of arrival, separately for each bucket (a group of keys that are reduced together). `source` is the number of the
 * bucket, or 0 if the data has no buckets.
 */
export class Spill {
  #files = [];
  #size = 0;
  #extents = new Map();
  lines = 0;

  add(source, raw) {
    if (this.#files.length === 0 || this.#size + raw.length > fileBytes) this.#open();
    const file = this.#files.at(-1);
    for (let at = 0; at < raw.length;) at += writeSync(file, raw, at);
    this.#note(source, raw.length);
    for (let at = raw.indexOf(newline); at >= 0; at = raw.indexOf(newline, at + 1)) this.lines += 1;
  }

  #open() {
    const name = `${folder}/.das-spill-${this.#files.length}`;
    this.#files.push(openSync(name, 'w+', 0o600));
    // Deletes the name of the file. The kernel deletes the file itself when the worker exits.
    unlinkSync(name);
    this.#size = 0;
  }

  #note(source, length) {
    const extents = this.#extents.get(source) ?? [];
    this.#extents.set(source, extents);
    const last = extents.at(-1);
    const file = this.#files.at(-1);
    if (last?.file === file && last.start + last.length === this.#size) last.length += length;
    else extents.push({ file, start: this.#size, length });
    this.#size += length;
  }

  get sources() {
    return [...this.#extents.keys()].sort((a, b) => a - b);
  }

  /** Yields the lines of one bucket in blocks that end with a line break. */
  *blocks(source, bytes = readBytes) {
    const rest = [];
    for (const { file, start, length } of this.#extents.get(source) ?? []) {
      for (let at = start; at < start + length;) {
        const piece = Buffer.allocUnsafe(Math.min(bytes, start + length - at));
        const whole = piece.subarray(0, readSync(file, piece, 0, piece.length, at));
        at += whole.length;
        const cut = whole.lastIndexOf(newline) + 1;
        if (cut > 0) yield Buffer.concat([...rest.splice(0), whole.subarray(0, cut)]);
        if (cut < whole.length) rest.push(whole.subarray(cut));
      }
    }
    if (rest.length > 0) yield Buffer.concat([...rest, Buffer.from('\n')]);
  }

  *parsed(source, bytes) {
    for (const block of this.blocks(source, bytes)) yield* decodeExact(block);
  }

  close() {
    for (const file of this.#files) closeSync(file);
    this.#files = [];
  }
}

/**
 * Merges the lines of all buckets in key order, and yields each as {line, value}. A line has the form `{"key":…,"value":…}`. Each bucket
 * must already be sorted.
 */
export function* merged(spill) {
  const heap = new Heap();
  for (const source of spill.sources) heap.put(lined(spill, source));
  while (heap.size > 0) yield heap.next();
}

function* lined(spill, source) {
  for (const block of spill.blocks(source, mergeReadBytes)) {
    const values = decodeExact(block);
    let i = 0;
    for (const line of linesOf(block)) yield { line, value: values[i++] };
  }
}

/** A heap of buckets, ordered by the key of their next line. The bucket with the smallest key is the first one. */
class Heap {
  #heads = [];

  get size() {
    return this.#heads.length;
  }

  put(source) {
    const { done, value } = source.next();
    if (done) return;
    this.#heads.push({ source, value });
    for (let at = this.#heads.length - 1; at > 0 && this.#before(at, (at - 1) >> 1); at = (at - 1) >> 1)
      this.#swap(at, (at - 1) >> 1);
  }

  next() {
    const [first] = this.#heads;
    const { value } = first;
    const following = first.source.next();
    if (!following.done) first.value = following.value;
    else {
      const last = this.#heads.pop();
      if (last !== first) this.#heads[0] = last;
    }
    this.#sink(0);
    return value;
  }

  #sink(at) {
    let least = at;
    for (const child of [2 * at + 1, 2 * at + 2])
      if (child < this.#heads.length && this.#before(child, least)) least = child;
    if (least === at) return;
    this.#swap(at, least);
    this.#sink(least);
  }

  #before(a, b) {
    return compare(this.#heads[a].value.value.key, this.#heads[b].value.value.key) < 0;
  }

  #swap(a, b) {
    [this.#heads[a], this.#heads[b]] = [this.#heads[b], this.#heads[a]];
  }
}

/**
 * The argument of `gather`: an iterable with a length. It can be read repeatedly. Its content is in files and never in
 * memory as a whole.
 */
export class Results {
  #spill;
  #keyed;

  constructor(spill, keyed) {
    this.#spill = spill;
    this.#keyed = keyed;
  }

  get length() {
    return this.#spill.lines;
  }

  *[Symbol.iterator]() {
    if (this.#keyed) for (const { value } of merged(this.#spill)) yield value;
    else for (const source of this.#spill.sources) yield* this.#spill.parsed(source);
  }
}

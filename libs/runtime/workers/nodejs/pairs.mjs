/**
 * Collects the [key, value] pairs that `map` returns for `reduce`. Combines them if the script defines `combine`. Writes them as lines of
 * JSON, separately for each bucket (a group of keys that are reduced together).
 */
import { encodeExact } from './exact.mjs';
import { bucketOf, canonical, kindOf } from './keys.mjs';

const pairsMax = 100_000;
const bytesMax = 256 * 1024;
const keysCachedMax = 65_536;

/** `combine` failed, or returned a value that is not JSON. */
export class PairsError extends Error {}

export class Pairs {
  #buckets;
  #combine;
  #heads = new Map();
  #groups = new Groups();
  #lines = new Map();
  #count = 0;
  #bytes = 0;

  constructor(script, buckets) {
    this.script = script;
    this.#buckets = buckets;
    this.combines = script.has('combine');
    this.#combine = this.combines ? script.caller('combine') : undefined;
  }

  get full() {
    return this.#count >= pairsMax || this.#bytes >= bytesMax;
  }

  /**
   * Adds all pairs that `map` returned for an item. If the script throws an error before it has returned all pairs of the item, adds none
   * of them. Returns their [[bucket, line]], unless they wait for `combine`.
   */
  async add(produced) {
    const given = produced ?? [];
    const pairs = (await this.script.listed(given)) ?? entries(given);
    pairs.forEach(check);
    const lines = this.#combine === undefined ? this.#write(pairs) : void this.#groups.addAll(pairs);
    this.#count += pairs.length;
    return lines;
  }

  #write(pairs) {
    const lines = pairs.map(([key, value]) => this.#toLine(key, value));
    for (const [bucket, line] of lines) this.#put(bucket, line);
    return lines;
  }

  #toLine(key, value) {
    const { bucket, start } = this.#head(key);
    const line = encodeExact(value, 0);
    return [bucket, line[0] === ' ' ? encodeExact([key, value], 0) : `${start}${line}]`];
  }

  #put(bucket, line) {
    addLine(this.#lines, bucket, line);
    this.#bytes += line.length;
  }

  /**
   * Returns the bucket of a key, and the beginning of the JSON line for its pairs. The results for strings are cached, because the same
   * keys occur often.
   */
  #head(key) {
    const known = typeof key === 'string' ? this.#heads.get(key) : undefined;
    if (known !== undefined) return known;
    const text = canonical(key);
    const head = { bucket: bucketOf(text, this.#buckets), start: `[${text},` };
    if (this.#heads.size >= keysCachedMax) this.#heads.clear();
    if (typeof key === 'string') this.#heads.set(key, head);
    return head;
  }

  /** Returns [[bucket, lines]] with the pairs that were added since the last call. @throws PairsError. */
  async take() {
    if (this.#combine !== undefined) await this.#combineGroups(this.#combine);
    const taken = encodeBuckets(this.#lines);
    this.#lines = new Map();
    this.#count = this.#bytes = 0;
    return taken;
  }

  async #combineGroups(combine) {
    const groups = this.#groups;
    this.#groups = new Groups();
    try {
      for (const { key, values } of groups.all())
        this.#put(...this.#toLine(key, await this.script.settled(combine(key, values))));
    } catch (thrown) {
      this.#lines = new Map();
      throw new PairsError('combine failed', { cause: thrown });
    }
  }
}

function addLine(buckets, bucket, line) {
  const known = buckets.get(bucket);
  if (known === undefined) buckets.set(bucket, [line]);
  else known.push(line);
}

const encodeBuckets = (buckets) =>
  [...buckets].sort(([a], [b]) => a - b).map(([bucket, lines]) => [bucket, Buffer.from(`${lines.join('\n')}\n`)]);

/** Converts the result of `Pairs.add` to the form of `Pairs.take`. */
export function joinBuckets(lines) {
  const buckets = new Map();
  for (const [bucket, line] of lines) addLine(buckets, bucket, line);
  return encodeBuckets(buckets);
}

/**
 * Collects the values of each key. Strings are used as they are. Other keys are represented by their canonical text in a separate map, so
 * that 1 and "1" differ.
 */
export class Groups {
  #strings = new Map();
  #others = new Map();

  get size() {
    return this.#strings.size + this.#others.size;
  }

  addAll(pairs) {
    const named = pairs.map(([key, value]) => ({
      key,
      value,
      name: typeof key === 'string' ? undefined : canonical(key),
    }));
    for (const { key, value, name } of named) {
      const [map, id] = name === undefined ? [this.#strings, key] : [this.#others, name];
      const known = map.get(id);
      if (known === undefined) map.set(id, { key, values: [value] });
      else known.values.push(value);
    }
  }

  all() {
    return [...this.#strings.values(), ...this.#others.values()];
  }
}

/** Returns the entries of a plain object as pairs. So `map` can return an object, like a dict in Python. */
function entries(produced) {
  if (typeof produced === 'object') return Object.entries(produced);
  throw new TypeError(wrong(produced));
}

function check(pair) {
  if (!Array.isArray(pair) || pair.length !== 2) throw new TypeError(wrong(pair));
}

const wrong = (value) => `map must return [key, value] pairs if the script exports reduce; received a ${kindOf(value)}`;

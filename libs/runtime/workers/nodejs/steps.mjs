/**
 * Runs the steps of a job: `reduce`, `gather` and `main`. If the script has no `gather`, merges the results of all buckets
 * in the order of their keys.
 */
import { messages } from './channel.mjs';
import { encode, newline, resultBytesMax, NotJson } from './encode.mjs';
import { decodeExact, encodeExact } from './exact.mjs';
import { describe, messageChars, short } from './failures.mjs';
import { compare } from './keys.mjs';
import { flushChars } from './mapping.mjs';
import { Groups } from './pairs.mjs';
import { isGenerator } from './script.mjs';
import { Results, Spill, merged } from './spill.mjs';

/** Sends lines of the result in messages of many lines each. */
class Lines {
  #waiting = [];
  #size = 0;

  constructor(channel) {
    this.channel = channel;
  }

  value(value) {
    this.raw(Buffer.from(encode(value)));
  }

  raw(line) {
    if (line.length > resultBytesMax)
      throw new NotJson(`the result has ${line.length} bytes; the limit is ${resultBytesMax}`);
    if (this.#size > 0 && this.#size + line.length > flushChars) this.flush();
    this.#waiting.push(line, lineEnd);
    this.#size += line.length;
  }

  flush() {
    if (this.#waiting.length === 0) return;
    this.channel.send(messages.stepLines, Buffer.concat(this.#waiting));
    this.#waiting = [];
    this.#size = 0;
  }
}
const lineEnd = Buffer.from('\n');

/**
 * Receives the input of a step: pages with data, until the executor reports their end. For each page, calls `take` with the number of the bucket
 * (0 if the data has no buckets) and the data.
 */
async function receive(channel, take) {
  for (;;) {
    const { kind, payload } = await channel.read();
    if (kind === messages.inputEnded) return;
    take(payload.readUInt32LE(0), payload.subarray(4));
  }
}

/** Runs `reduce` for all keys of a bucket, in key order. The values of each key are in item order. */
export async function reduceBucket(channel, script, state) {
  const groups = await receiveGroups(channel, state);
  const call = script.caller('reduce');
  const lines = new Lines(channel);
  for (const { key, values } of groups.all().sort((a, b) => compare(a.key, b.key))) {
    state.advance();
    const value = await script.settled(call(key, values));
    if (script.has('gather')) lines.raw(Buffer.from(encodeExact({ key, value }, 0)));
    else lines.value({ key, value: value ?? null });
  }
  lines.flush();
  return groups.size;
}

async function receiveGroups(channel, state) {
  const groups = new Groups();
  const rest = [];
  await receive(channel, (_source, raw) => {
    state.advance();
    const cut = raw.lastIndexOf(newline) + 1;
    if (cut > 0) groups.addAll(decodeExact(Buffer.concat([...rest.splice(0), raw.subarray(0, cut)])));
    if (cut < raw.length) rest.push(raw.subarray(cut));
  });
  return groups;
}

async function spilled(channel, use) {
  const spill = new Spill();
  try {
    await receive(channel, (source, raw) => spill.add(source, raw));
    return await use(spill);
  } finally {
    spill.close();
  }
}

export function gather(channel, script, head) {
  return spilled(channel, async (spill) => {
    const lines = new Lines(channel);
    if (!head.merge) return writeResult(script, lines, await script.caller('gather')(new Results(spill, head.keyed)));
    for (const { line } of merged(spill)) lines.raw(line);
    lines.flush();
    return spill.lines;
  });
}

export async function mainStep(channel, script) {
  return writeResult(script, new Lines(channel), await script.caller('main')());
}

/** Writes the result of a step: one line for each element of an array, generator or iterator, and one line for any other value. */
async function writeResult(script, lines, value) {
  let count = 0;
  if (Array.isArray(value) || value instanceof Results || isGenerator(value))
    for await (const element of script.each(value)) {
      lines.value(element);
      count += 1;
    }
  else {
    lines.value(value);
    count = 1;
  }
  lines.flush();
  return count;
}

export function stepFailure(name, thrown, sources) {
  const failure = describe(thrown, sources);
  return { ...failure, message: short(`${name} failed: ${failure.message}`, messageChars) };
}

/**
 * Passes values unchanged from one step of a script to the next. A value that JSON would change becomes the line
 * ` {"$exact":BYTES,"value":JSON}`. No other line begins with a space, so data cannot imitate it. `value` is only for people, who see partial
 * results and items.
 */
import { deserialize, serialize } from 'node:v8';
import { NotJson, decodeLines, encode, linesOf } from './encode.mjs';

const mark = Buffer.from(' {"$exact":"');
/** A result with more bytes is not shown, because its JSON would cost more than these. */
const shownBytesMax = 2048;
/** Below this depth, the search for a circular reference is left to `serialize`. */
const plainDepthMax = 200;
const typedArrays = [Int8Array, Uint8Array, Uint8ClampedArray, Int16Array, Uint16Array, Int32Array, Uint32Array];
const wideArrays = [Float32Array, Float64Array, BigInt64Array, BigUint64Array];
const errors = [Error, EvalError, RangeError, ReferenceError, SyntaxError, TypeError, URIError];
/** The classes whose instances `serialize` copies. It turns any other instance into plain data. */
const copied = new Set(
  [Date, RegExp, Map, Set, ArrayBuffer, DataView, Buffer, ...typedArrays, ...wideArrays, ...errors].map(
    (kind) => kind.prototype,
  ),
);
const isContainer = (prototype) =>
  prototype === Object.prototype || prototype === Array.prototype || prototype === null;

function isPlain(value, depth) {
  if (typeof value === 'number') return Number.isFinite(value) && !Object.is(value, -0);
  if (typeof value !== 'object' || value === null)
    return value === null || typeof value === 'string' || typeof value === 'boolean';
  if (depth > plainDepthMax || !isContainer(Object.getPrototypeOf(value))) return false;
  for (const member of Array.isArray(value) ? value : Object.values(value))
    if (!isPlain(member, depth + 1)) return false;
  return true;
}

/** @throws NotJson for a part of the value that would arrive as something else. */
function check(value) {
  const parts = new Set([value]);
  for (const part of parts) {
    if (typeof part === 'function' || typeof part === 'symbol') throw refuse(`a ${typeof part}`);
    if (typeof part !== 'object' || part === null) continue;
    const prototype = Object.getPrototypeOf(part);
    if (!isContainer(prototype) && !copied.has(prototype)) throw refuse(`an instance of ${part.constructor?.name}`);
    if (ArrayBuffer.isView(part)) continue;
    if (!isContainer(prototype) && Object.keys(part).length > 0)
      throw refuse(`a ${part.constructor.name} with added properties`);
    const members = part instanceof Map ? [...part].flat() : part instanceof Set ? part : Object.values(part);
    for (const member of members) if (typeof member !== 'string' && typeof member !== 'number') parts.add(member);
  }
}

const refuse = (what) =>
  new NotJson(`${what} cannot reach the next step unchanged; return plain data, such as { ...instance } or a string`);

function show(value) {
  try {
    return encode(value);
  } catch {
    return 'null';
  }
}

/** Returns the line for a value that another step gets. @throws NotJson. */
export function encodeExact(value, bytesMax = shownBytesMax) {
  if (isPlain(value, 0)) return encode(value);
  check(value);
  const bytes = serialize(value);
  return `${mark.toString()}${bytes.toString('base64')}","value":${bytes.length <= bytesMax ? show(value) : 'null'}}`;
}

/** Returns the values of a block of lines that an earlier step has written. @throws SyntaxError, and the errors of `deserialize`. */
export function decodeExact(block) {
  const values = decodeLines(block);
  if (!block.includes(mark)) return values;
  return [...linesOf(block)].map((line, at) =>
    line.subarray(0, mark.length).equals(mark) ? deserialize(Buffer.from(values[at].$exact, 'base64')) : values[at],
  );
}

/** Returns the functions with which `map` of a script reads its items and writes its results. */
export const chooseCoding = (script) => ({
  decode: script.has('split') ? decodeExact : decodeLines,
  encode: script.has('gather') ? (value) => encodeExact(value) : encode,
});

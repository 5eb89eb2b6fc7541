/**
 * Encodes values as JSON in the form that all nodes use: compact and in UTF-8. Throws an error for a value that JSON cannot represent, and
 * never drops such a value silently.
 */

export const resultBytesMax = 16 * 1024 * 1024;

/** The result cannot be represented in JSON. Users see the message. */
export class NotJson extends Error {}

/** The kinds of objects whose content `JSON.stringify` drops or garbles without an error. The TypeScript client has the same list. */
const lossyKind =
  /^(?:(?:Weak)?(?:Map|Set)|Promise|RegExp|Error|Blob|File|DataView|\w*ArrayBuffer|\w+Array|\w*Generator|.* Iterator)$/;
/** JSON.stringify writes one of these texts for a value that it cannot represent. The last two are a typed array and a Buffer. */
const suspectText = /null|\{(?:\}|"0":|"type":"Buffer")/;

/** With `strict`, an instance of a class fails too, because its caller would take it for that instance. */
export const results = { strict: false };

/** Returns the JSON text of a value, and `null` for undefined. @throws NotJson, and any error of a getter or `toJSON` of the script. */
export function encode(value) {
  const text = stringify(value);
  if (text === undefined) {
    if (value === undefined) return 'null';
    throw notJson(typeof value);
  }
  if (suspectText.test(text) || (results.strict && typeof value === 'object')) checked(value);
  return text;
}

function checked(value) {
  try {
    check(value);
  } catch (thrown) {
    throw reworded(thrown);
  }
}

function stringify(value) {
  try {
    return JSON.stringify(value);
  } catch (thrown) {
    throw reworded(thrown);
  }
}

function reworded(thrown) {
  const text = String(thrown?.message);
  if (thrown instanceof RangeError && text.includes('call stack'))
    return new NotJson('the result is nested too deeply');
  if (thrown instanceof RangeError && text.includes('string length'))
    return new NotJson('the result is too long for a JSON string');
  if (thrown instanceof TypeError && text.includes('circular structure'))
    return new NotJson('the result contains a circular reference');
  if (thrown instanceof TypeError && text.includes('serialize a BigInt')) return notJson('BigInt');
  return thrown;
}

const notJson = (kind) =>
  new NotJson(
    `a result of type ${kind} is not JSON; return an object, array, string, number, boolean or null${kind === 'Promise' ? ' (is an await missing?)' : ''}`,
  );

const notJsonBytes = (kind) =>
  new NotJson(
    `a result of type ${kind} is not JSON; convert it to an array or a string, or store it with das.put and return the SHA-256`,
  );

/** Parsers of query strings create objects whose prototype is empty. */
function isInstance(value) {
  const prototype = Object.getPrototypeOf(value);
  return prototype !== null && Object.getPrototypeOf(prototype) !== null && Reflect.ownKeys(prototype).length > 0;
}

const refuseInstance = (value) =>
  new NotJson(
    `the result contains an instance of ${value.constructor?.name || 'a class'}, which JSON would turn into plain data; return { ...instance }, give it a method toJSON, or use a pool with registerClass`,
  );

/**
 * Checks a value and all values in it. There are no circular references, because JSON.stringify has already rejected them.
 * @throws NotJson for a value that JSON.stringify has replaced or dropped.
 */
function check(value) {
  if (typeof value === 'number' && !Number.isFinite(value))
    throw new NotJson('the result contains NaN or Infinity, which JSON does not support');
  if (typeof value === 'function' || typeof value === 'symbol') throw notJson(typeof value);
  if (typeof value !== 'object' || value === null) return;
  // A Buffer has `toJSON`, but would arrive as an object without its methods and its length.
  if (ArrayBuffer.isView(value)) throw notJsonBytes(value.constructor.name);
  if (typeof value.toJSON === 'function') return;
  if (Array.isArray(value)) return value.forEach(check);
  const kind = Object.prototype.toString.call(value).slice(8, -1);
  if (lossyKind.test(kind)) throw notJson(kind);
  if (results.strict && isInstance(value)) throw refuseInstance(value);
  for (const name of Object.keys(value)) if (typeof value[name] !== 'function') check(value[name]);
}

/** Returns the items of a block of JSON lines. Parses the whole block as one array, because that is faster. @throws SyntaxError. */
export function decodeLines(block) {
  return JSON.parse(quoteLongIntegers(arrayText(block)));
}

function arrayText(block) {
  const end = block.length > 0 && block[block.length - 1] === newline ? block.length - 1 : block.length;
  return `[${block.toString('utf8', 0, end).replaceAll('\n', ',')}]`;
}

const longInteger = /^-?\d{16,}$/;
const stringOrNumber = /"(?:[^"\\]|\\.)*"|-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?/g;

/**
 * Puts integers in quotes if a JavaScript number cannot represent them exactly. The script then gets them as strings. Otherwise, long IDs
 * would change.
 */
export function quoteLongIntegers(json) {
  if (!/\d{16}/.test(json)) return json;
  return json.replace(stringOrNumber, (token) =>
    longInteger.test(token) && String(Number(token)) !== token ? `"${token}"` : token,
  );
}
export const newline = 10;

/** Yields the lines of a block as bytes. */
export function* linesOf(block) {
  for (let from = 0; from < block.length;) {
    const end = block.indexOf(newline, from);
    yield block.subarray(from, end < 0 ? block.length : end);
    from = end < 0 ? block.length : end + 1;
  }
}

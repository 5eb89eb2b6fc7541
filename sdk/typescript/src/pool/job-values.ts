/* Converts the items and results of `Pool.submit`. Plain JSON stays as it is, so that people and other languages can read it. */
import { type CapturedContext, captureValues, requireClsHook } from './contexts.js';
import { type Envelope, isEnvelope } from './job-format.js';
import { hasCustomClass } from './prototypes.js';
import { getTag } from './records.js';
import { type ValueRole, decodeValue } from './values.js';
import { loadValue } from './wire.js';

/** The cluster refuses JSON with more than 500 levels. The text of an envelope is flat. */
const depthMax = 400;
/** The cluster writes an object with `$error` in place of the result of a failed item. */
const reservedKeys = ['$value', '$error'];

/** Returns the JSON of a value, or undefined if it needs an envelope: JSON would change it, or would have more than `bytesMax`. */
export function toPlainJson(value: unknown, bytesMax: number, omitsUndefined = false): string | undefined {
  if (reservedKeys.some((key) => Object.hasOwn(Object(value) as object, key))) return undefined;
  try {
    const json = isPlain(value, new Set(), depthMax, omitsUndefined) ? JSON.stringify(value) : undefined;
    return json !== undefined && Buffer.byteLength(json) <= bytesMax ? json : undefined;
  } catch {
    // A getter has thrown an error. `encodeValue` reports that as a refusal, which is not retried.
    return undefined;
  }
}

/** The limit of the cluster for the option `callerContext` (bytes). */
const contextBytesMax = 4_096;

const captureJson = (): CapturedContext | undefined =>
  captureValues((value) => toPlainJson(value, contextBytesMax, true));

/**
 * Returns the values of `registerContext`. A pool for one function has no module that could restore them.
 * @throws TypeError if one cannot be sent, or lacks its hook; the errors of the hooks.
 */
export const captureContext = (hasModule = true): CapturedContext | undefined =>
  hasModule ? requireClsHook(captureJson) : undefined;

/** JSON would turn two references to one object into two objects, so no object may occur twice. */
function isPlain(value: unknown, seen: Set<object>, depth: number, omitsUndefined: boolean): boolean {
  if (typeof value === 'number') return Number.isFinite(value) && !Object.is(value, -0);
  if (typeof value !== 'object' || value === null)
    return value === null || ['string', 'boolean'].includes(typeof value);
  if (depth === 0 || seen.has(value) || !hasPlainShape(value)) return false;
  seen.add(value);
  const mayOmit = omitsUndefined && !Array.isArray(value);
  return Object.values(value).every(
    (element) => (mayOmit && element === undefined) || isPlain(element, seen, depth - 1, omitsUndefined),
  );
}

function hasPlainShape(value: object): boolean {
  if ('toJSON' in value || Object.hasOwn(value, '__proto__')) return false;
  if (hasCustomClass(value)) return false;
  return Array.isArray(value) ? hasOnlyElements(value) : getTag(value) === 'Object';
}

/** Returns false for an array with holes or named properties. The names follow the indexes. */
function hasOnlyElements(array: readonly unknown[]): boolean {
  const keys = Object.keys(array);
  return keys.length === array.length && (keys.at(-1) ?? '-1') === String(array.length - 1);
}

/** Returns the value for which an item or a result stands. @throws the errors of `load`; Error if an envelope is invalid. */
export async function openValue(
  stored: unknown,
  role: ValueRole,
  load: (digest: string) => Promise<Buffer>,
): Promise<unknown> {
  return isEnvelope(stored)
    ? decodeValue(await loadValue(Object(stored.$value) as Envelope['$value'], load), role)
    : stored;
}

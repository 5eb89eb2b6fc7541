/*
 * The items and results of the sessions of a pool. The client and the worker come from one package, so this format has no versions. Only
 * `StoredValue` must stay readable, because the jobs of job-format.ts contain it.
 */
import type { CapturedContext } from './contexts.js';
import type { MaskedSpans } from './secrets.js';
import type { TraceHeaders } from './tracing.js';
import type { EncodedValue } from './values.js';

/** A longer text and larger binary data become objects. As JSON, both together must fit into an item. */
const inlineBytesMax = 128 * 1024;

/** A value in an item or a result. The text and the bytes are each either in it, or in the object with the given digest. */
export interface StoredValue {
  readonly text?: string;
  readonly textObject?: string;
  readonly base64?: string;
  readonly bytesObject?: string;
}

/** The option `context` of a session. `retries` says how often a call is repeated before its exception becomes its result. */
export type SessionContext = { readonly poolSession: { readonly retries: number } };

/** The name of the call that only loads the module. Its arguments are the names of the providers that the module must have. */
export const startCallName = '(start)';

/** The item for a call. Its value is the list of arguments. */
export interface CallItem extends StoredValue {
  /** The name of the exported function. */
  readonly name: string;
  readonly trace?: TraceHeaders | undefined;
  readonly context?: CapturedContext | undefined;
  /** An earlier session may have begun the call. */
  readonly isRepeat?: true | undefined;
}

/** The result of an item. For the cluster, an exception is an ordinary result. */
export interface Outcome extends StoredValue {
  readonly isThrown?: boolean;
  /** Set if a thrown value has contained secrets. */
  readonly masked?: MaskedSpans | undefined;
  /** The error comes from the load of the module, so the worker ends. */
  readonly isOfLoad?: boolean;
}

/** Returns a value as it fits into an item, or undefined if it needs objects. */
export function inlineValue({ text, bytes }: EncodedValue): StoredValue | undefined {
  if (text.length > inlineBytesMax || bytes.length > inlineBytesMax) return undefined;
  return bytes.length === 0 ? { text } : { text, base64: bytes.toString('base64') };
}

/** Returns the number of objects that {@link storeValue} stores. */
export const countObjects = ({ text, bytes }: EncodedValue): number =>
  [text, bytes].filter(({ length }) => length > inlineBytesMax).length;

/** Stores the large parts of a value. `store` returns the digest of an object. @throws the errors of `store`. */
export async function storeValue(
  { text, bytes }: EncodedValue,
  store: (bytes: Uint8Array) => Promise<string>,
): Promise<StoredValue> {
  // UTF-8 cannot express half of a surrogate pair, but JSON can escape it.
  const ofText =
    text.length > inlineBytesMax ? { textObject: await store(Buffer.from(JSON.stringify(text))) } : { text };
  if (bytes.length > inlineBytesMax) return { ...ofText, bytesObject: await store(bytes) };
  return bytes.length === 0 ? ofText : { ...ofText, base64: bytes.toString('base64') };
}

/** Reverses {@link storeValue}. @throws the errors of `load`; TypeError if the value is invalid. */
export async function loadValue(
  { text, textObject, base64 = '', bytesObject }: StoredValue,
  load: (digest: string) => Promise<Buffer>,
): Promise<EncodedValue> {
  const whole: unknown = textObject === undefined ? text : JSON.parse((await load(textObject)).toString());
  if (typeof whole !== 'string' || typeof base64 !== 'string') throw new TypeError('the text of a value is missing');
  return { text: whole, bytes: bytesObject === undefined ? Buffer.from(base64, 'base64') : await load(bytesObject) };
}

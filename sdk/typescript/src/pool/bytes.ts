/**
 * Encodes binary data. Only the bytes of a view travel, and not the whole `ArrayBuffer` behind it: Node.js places small Buffers side by
 * side in a shared one, so that would send unrelated data of the program to other machines.
 */
import { getTag, isPlainArray } from './records.js';

const viewKind = /^(?:(?:Int|Uint)(?:8|16|32)|Uint8Clamped|Float(?:16|32|64)|Big(?:Int|Uint)64)Array$|^DataView$/;

/** The kind of the data, such as `Buffer`, and its place among the bytes of the value. */
type BytesRecord = [kind: string, offset: number, length: number];

/** Collects all binary data of a value, so that it needs at most one object in the cluster. */
export class BytesWriter {
  readonly #views: Uint8Array[] = [];
  #length = 0;

  /** A reducer for devalue. Returns false for a value that is not binary data. @throws TypeError for a view of shared memory. */
  readonly write = (value: unknown): BytesRecord | false => {
    const bytes = toBytes(value);
    if (bytes === undefined) return false;
    this.#views.push(bytes);
    this.#length += bytes.length;
    return [Buffer.isBuffer(value) ? 'Buffer' : getTag(value), this.#length - bytes.length, bytes.length];
  };

  /** Returns a copy of all data. */
  join(): Buffer {
    return Buffer.concat(this.#views);
  }
}

function toBytes(value: unknown): Buffer | undefined {
  if (typeof value !== 'object') return undefined;
  if (!ArrayBuffer.isView(value))
    return getTag(value) === 'ArrayBuffer' ? Buffer.from(value as ArrayBuffer) : undefined;
  // A copy would hide the changes that the other side expects to see.
  if (getTag(value.buffer) === 'SharedArrayBuffer')
    throw new TypeError('a SharedArrayBuffer cannot be sent to another process; pass a copy, and return the changes');
  return Buffer.from(value.buffer, value.byteOffset, value.byteLength);
}

export class BytesReader {
  /** The records get no more bytes than the value has, so that a short text cannot demand many copies of them. */
  #unread: number;

  constructor(private readonly bytes: Uint8Array) {
    this.#unread = bytes.length;
  }

  /** A reviver for devalue. @throws TypeError if the record is invalid. */
  readonly read = (record: unknown): ArrayBufferView | ArrayBufferLike => {
    const [kind, offset, length] = isPlainArray(record) ? record : [];
    if (typeof offset !== 'number' || typeof length !== 'number')
      throw new TypeError('expected the record of a buffer');
    const view = this.bytes.subarray(offset, offset + length);
    this.#unread -= view.length;
    if (view.length !== length || this.#unread < 0) throw new TypeError('the content of a buffer is missing');
    const { buffer } = length === view.buffer.byteLength ? view : new Uint8Array(view);
    if (kind === 'Buffer') return Buffer.from(buffer);
    if (kind === 'ArrayBuffer') return buffer;
    const View: unknown = typeof kind === 'string' && viewKind.test(kind) && Reflect.get(globalThis, kind);
    if (typeof View !== 'function') throw new TypeError('this version of Node.js does not know a kind of binary data');
    return Reflect.construct(View, [buffer]) as ArrayBufferView;
  };
}

/** The beginning of a stream, and the whole stream from its first byte. */
export interface Peeked {
  readonly head: Uint8Array;
  /** True if `head` is the complete stream. */
  readonly isWhole: boolean;
  readonly bytes: AsyncIterable<Uint8Array>;
  /** Closes the stream. Necessary if `bytes` is not read. */
  readonly close: () => void;
}

/** Reads a stream until it ends or `bytesMax` bytes have arrived. With `isLive`, a line end is enough. @throws any error of the stream. */
export async function peek(
  source: AsyncIterable<Uint8Array>,
  { bytesMax, isLive = false }: { readonly bytesMax: number; readonly isLive?: boolean },
): Promise<Peeked> {
  const chunks: Uint8Array[] = [];
  const reader = source[Symbol.asyncIterator]();
  let length = 0;
  let isWhole = false;
  while (length < bytesMax) {
    const next = await reader.next();
    isWhole = next.done === true;
    if (next.done === true) break;
    chunks.push(next.value);
    length += next.value.length;
    if (isLive && next.value.includes(0x0a)) break;
  }
  const close = (): void => void reader.return?.().catch(() => undefined);
  return { head: Buffer.concat(chunks), isWhole, bytes: replay(chunks, reader, isWhole), close };
}

async function* replay(
  chunks: Uint8Array[],
  reader: AsyncIterator<Uint8Array>,
  isWhole: boolean,
): AsyncGenerator<Uint8Array, void> {
  let isOpen = !isWhole;
  try {
    for (let chunk = chunks.shift(); chunk !== undefined; chunk = chunks.shift()) yield chunk;
    while (isOpen) {
      const next = await reader.next();
      isOpen = next.done !== true;
      if (next.done !== true) yield next.value;
    }
  } finally {
    if (isOpen) await reader.return?.();
  }
}

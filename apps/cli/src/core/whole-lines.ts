/** A longer line is passed on in pieces, because binary output may have no line end at all (bytes). */
export const heldBytesMax = 4 * 1024 * 1024;

/**
 * Passes on the same bytes in pieces that end with a line feed. The network cuts a stream anywhere, and a message of `das` can appear between
 * two writes. It would then break a line of the output. The last piece has the bytes after the last line feed.
 */
export async function* alignToLines(
  pieces: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): AsyncGenerator<Uint8Array, void> {
  let held: Uint8Array[] = [];
  let heldBytes = 0;
  for await (const piece of pieces) {
    const end = piece.lastIndexOf(0x0a) + 1 || (heldBytes + piece.length > heldBytesMax ? piece.length : 0);
    if (end > 0) {
      yield heldBytes === 0 ? piece.subarray(0, end) : Buffer.concat([...held, piece.subarray(0, end)]);
      held = [];
      heldBytes = 0;
    }
    // The source may reuse its memory for the next piece.
    held.push(Buffer.from(piece.subarray(end)));
    heldBytes += piece.length - end;
  }
  if (heldBytes > 0) yield Buffer.concat(held);
}

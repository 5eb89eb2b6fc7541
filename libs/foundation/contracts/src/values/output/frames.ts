/*
 * The format in which the output of a command is stored and sent: a header of 8 bytes, followed by bytes of one stream. The header contains
 * the number of the stream, three zero bytes, and the number of bytes (big-endian). Docker uses the same format
 * (`application/vnd.docker.multiplexed-stream`), so existing clients can read it.
 */

export const outputStreams = ['stdout', 'stderr'] as const;
export type OutputStream = (typeof outputStreams)[number];

/** Media type of the format in HTTP. */
export const outputFramesType = 'application/vnd.docker.multiplexed-stream';
export const frameHeaderBytes = 8;

/** Bytes of one stream. */
export interface OutputFrame {
  readonly stream: OutputStream;
  readonly data: Uint8Array;
}

/** Returns the header for the next `bytes` bytes of a stream. */
export function formatFrameHeader(stream: OutputStream, bytes: number): Uint8Array {
  const header = new Uint8Array(frameHeaderBytes);
  header[0] = outputStreams.indexOf(stream) + 1;
  new DataView(header.buffer).setUint32(4, bytes);
  return header;
}

/**
 * Divides bytes into frames. `rest` contains the incomplete frame at the end.
 * @throws RangeError if a header is not valid.
 */
export function parseFrames(bytes: Uint8Array): { readonly frames: OutputFrame[]; readonly rest: Uint8Array } {
  const frames: OutputFrame[] = [];
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  let at = 0;
  while (at + frameHeaderBytes <= bytes.length) {
    const stream = outputStreams[view.getUint8(at) - 1];
    if (stream === undefined) throw new RangeError(`there is no stream with the number ${view.getUint8(at)}`);
    const end = at + frameHeaderBytes + view.getUint32(at + 4);
    if (end > bytes.length) break;
    frames.push({ stream, data: bytes.subarray(at + frameHeaderBytes, end) });
    at = end;
  }
  return { frames, rest: bytes.subarray(at) };
}

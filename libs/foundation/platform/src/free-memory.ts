import { tryOr } from '@das/kernel';

/** Smaller memory is not worth a call. */
const bytesMin = 12 * 1024;

/**
 * Frees the memory of these buffers at once. All views of it become empty, so nothing may use one afterwards. V8 otherwise runs a full
 * garbage collection for each 64 MB of buffers, which was a third of the CPU time of a transfer.
 */
export function freeMemory(buffers: readonly Uint8Array[]): void {
  const memory = [...new Set(buffers.map(({ buffer }) => buffer as ArrayBuffer))].filter(isWorthFreeing);
  // Node.js refuses some memory. The garbage collector then frees it.
  for (const buffer of memory) tryOr(() => buffer.transfer(0), undefined);
}

/** Small buffers share a pool, whose size depends on the version of Node.js. It may have a few bytes more, for alignment. */
const isWorthFreeing = ({ byteLength }: ArrayBuffer): boolean =>
  byteLength >= bytesMin && (byteLength < Buffer.poolSize || byteLength > Buffer.poolSize + 64);

import { tryOr } from '@das/kernel';

/** Smaller memory is not worth a call. */
const bytesMin = 12 * 1024;

let sink: InstanceType<typeof MessageChannel>['port1'] | undefined;

/**
 * Frees the memory of these buffers at once. All views of it become empty, so nothing may use one afterwards. V8 otherwise runs a full
 * garbage collection for each 64 MB of buffers, which was a third of the CPU time of a transfer. A transfer to a closed port stands in for
 * `ArrayBuffer.prototype.transfer`, which Node.js 20 lacks.
 */
export function freeMemory(buffers: readonly Uint8Array[]): void {
  const memory = [...new Set(buffers.map(({ buffer }) => buffer as ArrayBuffer))].filter(isWorthFreeing);
  if (memory.length === 0) return;
  if (sink === undefined) (sink = new MessageChannel().port1).close();
  // Node.js refuses some memory. The garbage collector then frees it.
  tryOr(() => sink?.postMessage(undefined, memory), undefined);
}

/** Small buffers share a pool, whose size depends on the version of Node.js. It may have a few bytes more, for alignment. */
const isWorthFreeing = ({ byteLength }: ArrayBuffer): boolean =>
  byteLength >= bytesMin && (byteLength < Buffer.poolSize || byteLength > Buffer.poolSize + 64);

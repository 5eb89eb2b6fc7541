/** Smaller memory is not worth a call, and can belong to the shared pool of `Buffer`. */
const bytesMin = 12 * 1024;

let sink: InstanceType<typeof MessageChannel>['port1'] | undefined;

/**
 * Frees the memory of these buffers at once. All views of it become empty, so nothing may use one afterwards. V8 otherwise runs a full
 * garbage collection for each 64 MB of buffers, which was a third of the CPU time of a transfer. A transfer to a closed port stands in for
 * `ArrayBuffer.prototype.transfer`, which Node.js 20 lacks.
 */
export function freeMemory(buffers: readonly Uint8Array[]): void {
  const memory = new Set(
    buffers.map(({ buffer }) => buffer as ArrayBuffer).filter(({ byteLength }) => byteLength >= bytesMin),
  );
  if (memory.size === 0) return;
  if (sink === undefined) (sink = new MessageChannel().port1).close();
  sink.postMessage(undefined, [...memory]);
}

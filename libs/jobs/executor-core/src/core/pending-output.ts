/** The output that waits for the store, in memory and on disk. */
export interface PendingOutputStats {
  readonly memoryBytes: number;
  readonly memoryBytesMax: number;
  /** True if the memory for this output is full. No attempt starts then. */
  readonly full: boolean;
  readonly spooledBytes: number;
  readonly spoolBytesMax: number;
  /**
   * Reason why output stays in memory: the spool on disk is full, or the disk rejected a write. Undefined if no output has to stay in
   * memory.
   */
  readonly trouble: 'full' | { readonly reason: string } | undefined;
  readonly folder: string;
}

const formatMib = (bytes: number): string => `${(bytes / 1024 / 1024).toFixed(1)} MiB`;

/**
 * Describes a problem with the output that waits for the store, and suggests a solution. Returns undefined if there is no problem. `kind`
 * identifies the problem. It contains no numbers, so it stays the same as long as the problem is the same.
 */
export function describePendingOutput(
  stats: PendingOutputStats,
): { readonly kind: string; readonly words: string } | undefined {
  const { trouble, full } = stats;
  if (trouble === undefined && !full) return undefined;
  const disk = trouble === undefined || trouble === 'full' ? trouble : 'refused';
  const words = [...(full ? [describeMemory(stats)] : []), ...(trouble === undefined ? [] : [describeDisk(stats)])];
  return { kind: `${disk ?? 'written'}${full ? ', holding' : ''}`, words: words.join('; ') };
}

const describeMemory = ({ memoryBytes, memoryBytesMax }: PendingOutputStats): string =>
  `no new attempts start, because ${formatMib(memoryBytes)} of output are buffered in memory (limit: ${formatMib(memoryBytesMax)})`;

function describeDisk({ trouble, spooledBytes, spoolBytesMax, folder }: PendingOutputStats): string {
  if (trouble === 'full')
    return `output is buffered in memory, because the spool is full (${formatMib(spooledBytes)} of ${formatMib(spoolBytesMax)}): restore the database connection`;
  return `output is buffered in memory, because it cannot be written to ${folder} (${trouble?.reason ?? '?'}): free space there`;
}

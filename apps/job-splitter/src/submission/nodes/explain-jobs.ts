import { type JobOptions, fitsAnySlot, limits, annotateOption } from '@das/contracts';

interface NodeSize {
  readonly slots: number;
}

/** The options that the notes of {@link explainJobs} name. */
export const jobsAnnotations = [
  annotateOption('concurrency', '--jobs'),
  annotateOption('itemsPerSlot', '--items-per-slot'),
];

/** Returns a note if the job gets fewer workers than `--jobs` requests, or if the option leaves slots of several nodes unused. */
export function explainJobs(options: JobOptions, mayExceedSlots: boolean, all: readonly NodeSize[]): string[] {
  const { concurrency } = options;
  const nodes = all.filter(({ slots }) => slots > 0);
  const slots = nodes.reduce((sum, node) => sum + node.slots, 0);
  if (concurrency === undefined || slots === 0) return [];
  const flag = `--jobs ${concurrency}`;
  const wanted =
    typeof concurrency === 'string' && concurrency.endsWith('/node')
      ? Number.parseInt(concurrency, 10) * nodes.length
      : concurrency;
  if (!exceedsSlots(wanted, slots)) {
    const leavesSlots = typeof concurrency === 'number' && concurrency < slots && nodes.length > 1;
    if (!leavesSlots || options.itemsPerSlot !== undefined) return [];
    return [`${flag} limits the whole job, and the ${nodes.length} nodes have ${slots} slots; omit it to use them all`];
  }
  const advice = 'if the items mostly wait, --items-per-slot N runs N of them in each worker';
  if (!fitsAnySlot(options))
    return [`${flag} cannot exceed the ${slots} slots, because each worker reserves cores, GPUs or memory`];
  if (!mayExceedSlots)
    return [`${flag} cannot exceed the ${slots} slots, because you do not own the cluster; ${advice}`];
  const most = nodes.reduce((sum, node) => sum + Math.max(node.slots, limits.workersPerNodeMax), 0);
  return typeof wanted === 'number' && wanted > most
    ? [`${flag} starts at most ${most} workers on these nodes; ${advice}`]
    : [];
}

function exceedsSlots(concurrency: number | string, slots: number): boolean {
  if (typeof concurrency === 'number') return concurrency > slots;
  return concurrency === 'max' || Number.parseFloat(concurrency) > (concurrency.endsWith('%') ? 100 : 0);
}

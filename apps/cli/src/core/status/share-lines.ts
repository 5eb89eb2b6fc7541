/* The texts about the items that each machine has run. */
import { type NodeStatistics, type JobView, type MachineShare, type Shares, formatList } from '@das/contracts';
import { formatBytes, formatCount, formatNumber } from '@das/kernel';

/** One line has room for this number of machines. */
const namedMax = 3;

type Job = Pick<JobView, 'hosts' | 'keptItems'> & { readonly nodeStatistics?: Shares | undefined };

/** `isHere`: the job was submitted from the machine of the reader. */
const nameMachine = ({ name, isSubmitter }: MachineShare, isHere: boolean): string =>
  isSubmitter === true && isHere ? 'this machine' : name;

/** Returns whether the person has asked for this machine with `-S`. Any other one may be idle without a word. */
export const isNamed = ({ hosts = {} }: Job, name: string): boolean => Object.hasOwn(hosts, name);

/** Returns the largest shares, such as `this machine 6` and `m2 6`, and the sum of the rest. A job on one machine has none. */
export function listShares(job: Job, isHere: boolean): string[] {
  const { machines = [], unlisted = { machines: 0, items: 0 } } = job.nodeStatistics ?? {};
  const all = machines.filter(({ name, items, isSubmitter }) => isSubmitter ?? (items > 0 || isNamed(job, name)));
  if (all.every(({ isSubmitter }) => isSubmitter)) return [];
  const largest = all.toSorted((one, other) => other.items - one.items);
  const rest =
    all.length > namedMax + 1
      ? largest.filter(({ items, isSubmitter }, at) => at >= namedMax || (items === 0 && !isSubmitter))
      : [];
  const restItems = rest.reduce((sum, { items }) => sum + items, unlisted.items);
  return [
    ...all.filter((one) => !rest.includes(one)).map((one) => `${nameMachine(one, isHere)} ${formatNumber(one.items)}`),
    ...(rest.length > 0 ? [`${formatNumber(restItems)} on ${rest.length + unlisted.machines} others`] : []),
  ];
}

/** Returns the name that a node has in the shares. */
export function nameNode(job: Job, node: string, isHere: boolean): string {
  const machine = job.nodeStatistics?.machines.find(({ name }) => name === node);
  return machine !== undefined && listShares(job, isHere).length > 0 ? nameMachine(machine, isHere) : node;
}

/** Returns the text that follows the number of items in the last line: ` (this machine 6, m2 6, 3 kept)`. */
export function formatShares(job: Job, isHere: boolean): string {
  const { keptItems } = job;
  const shares = [...listShares(job, isHere), ...(keptItems === undefined ? [] : [`${formatNumber(keptItems)} kept`])];
  return shares.length > 0 ? ` (${shares.join(', ')})` : '';
}

/** Returns a line for each machine, such as `m2: 12 items, 285 MiB fetched`. */
export function listMachineLines({ machines, unlisted }: NodeStatistics, isHere: boolean): string[] {
  const formatFetched = (bytes: number | undefined): string => (bytes ? `, ${formatBytes(bytes)} fetched` : '');
  return [
    ...machines.map(
      (one) => `${nameMachine(one, isHere)}: ${formatCount(one.items, 'item')}${formatFetched(one.fetchedBytes)}`,
    ),
    ...(unlisted ? [`${formatCount(unlisted.machines, 'other')}: ${formatCount(unlisted.items, 'item')}`] : []),
  ];
}

/** Returns at most three names: `m2, m3 and 14 others`. */
export const formatMachines = (names: readonly string[]): string => formatList(names, namedMax);

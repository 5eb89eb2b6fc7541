import type { NodeStatistics } from '@das/contracts';
import { formatBytes } from '@das/kernel';
import { formatNumber } from '../format.js';

/** Returns the name, the items and the fetched bytes of each machine. The items of all rows add up to the items of the job. */
export function listMachineRows({ machines, unlisted }: NodeStatistics, keptItems: number | undefined): string[][] {
  const toRow = (name: string, items: number, bytes = 0) => [
    name,
    formatNumber(items),
    bytes ? formatBytes(bytes) : '',
  ];
  return [
    ...machines.map(({ name, isSubmitter, items, fetchedBytes }) =>
      toRow(isSubmitter ? `the submitter's machine (${name})` : name, items, fetchedBytes),
    ),
    ...(unlisted ? [toRow(`${formatNumber(unlisted.machines)} more`, unlisted.items)] : []),
    ...(keptItems ? [toRow('kept from earlier jobs', keptItems)] : []),
  ];
}

/** Only the submitter's machine knows which flags permit a path. */
export function describeCause(cause: NodeStatistics['causes'][number], job: string): string {
  const names = cause.machines.join(', ');
  const text = `${[cause.message, cause.hint].filter(Boolean).join('. ')}.`;
  if (cause.kind === 'clash') return `Warning from ${names}: ${text}`;
  const remedy = cause.kind === 'access' ? ` On the submitter's machine, das job ${job} shows how to permit that.` : '';
  const isRefusal = ['access', 'refused', 'slow'].includes(cause.kind);
  return `${names} ${isRefusal ? 'could not run some items' : 'ran no item'}, because ${text}${remedy}`;
}

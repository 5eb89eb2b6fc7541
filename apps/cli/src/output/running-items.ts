import { type ItemStack, type RunningList } from '@das/contracts';
import { formatBytes } from '@das/kernel';
import { formatDuration, formatTable } from '../core/format.js';
import { describeRunningItem } from './stall-watch.js';

const inputChars = 40;

/** Returns the running items of a job as a table, with the command that shows a stack. */
export function formatRunningItems(job: string, { items, more, silent }: RunningList): string {
  const rows = items.map(({ item, step, part, input = '', node, ms, memoryBytes }, at) => [
    // The list begins with the oldest item, so an earlier row with the same item is its first attempt.
    `${item === undefined ? step : item + 1}${items.findIndex((one) => one.part === part && one.item === item) < at ? ' (second attempt)' : ''}`,
    input.length > inputChars ? `${input.slice(0, inputChars - 3)}...` : input,
    node,
    formatDuration(ms),
    memoryBytes === undefined ? '' : formatBytes(memoryBytes),
  ]);
  return [
    `${more ? `the ${items.length} oldest running items` : 'running items'} (das job stack ${job} [ITEM] shows where one is):`,
    formatTable(['ITEM', 'INPUT', 'NODE', 'AGE', 'MEMORY'], rows),
    ...(silent.length === 0 ? [] : [`no reply from ${silent.join(', ')}; these rows come from the last heartbeat`]),
  ].join('\n');
}

/** Returns where an item is, with its input and its child processes. */
export function formatStack(found: ItemStack): string {
  const { input, memoryBytes, note, stack, processes } = found;
  return [
    `${describeRunningItem(found)}${memoryBytes === undefined ? '' : `, in a worker with ${formatBytes(memoryBytes)}`}`,
    input && `input: ${input}`,
    note,
    stack,
    processes && `processes:\n${processes.replace(/^/gm, '  ')}`,
  ]
    .filter(Boolean)
    .join('\n');
}

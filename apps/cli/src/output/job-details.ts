import type { Report, RunningList, ShareKind } from '@das/contracts';
import { formatBytes, formatDuration, formatCount, formatNumber } from '@das/kernel';
import { formatTable } from '../core/format.js';

const shareNames: Readonly<Record<ShareKind, string>> = {
  code: 'your code',
  nodeLost: 'unavailable nodes',
  duplicate: 'discarded work',
  start: 'starting workers',
  fetch: 'reading input',
  commit: 'storing output',
  idle: 'not used by this job',
  tail: 'waiting for the last items',
};

function formatItemTime(ms: number): string {
  if (ms === 0) return '';
  return Math.round(ms) < 1_000 ? `${ms.toPrecision(3)} ms` : formatDuration(ms);
}

/** Returns the report of a job as tables, with the notes at the end. */
export function formatReport({ slots, wallMs, slotMs, speedUp, shares, nodes, moreNodes, notes }: Report): string {
  if (slots === 0) return 'no attempt has used a slot yet';
  const formatPercent = (ms: number): string => `${((100 * ms) / Math.max(1, slotMs)).toFixed(1)} %`;
  const total = ['total', formatDuration(slotMs), formatPercent(slotMs)];
  const rows = shares
    .filter(({ ms }) => ms >= 0.5)
    .map(({ kind, ms }) => [shareNames[kind], formatDuration(ms), formatPercent(ms)]);
  const byNode = nodes.map((node) => [
    node.name,
    node.slots,
    formatNumber(node.attempts),
    formatNumber(node.items),
    formatItemTime(node.itemMs),
  ]);
  return [
    `${formatCount(slots, 'slot')} for ${formatDuration(wallMs)}; ${speedUp.toFixed(1)} times as fast as one slot`,
    '',
    formatTable(['WHERE THE TIME WENT', 'TIME', 'SHARE'], [...rows, total]),
    '',
    formatTable([moreNodes === undefined ? 'NODE' : 'SLOWEST NODES', 'SLOTS', 'PARTS', 'ITEMS', 'PER ITEM'], byNode),
    ...(moreNodes === undefined
      ? []
      : [`… ${formatCount(moreNodes, 'more node')}; the timeline on the web page shows all`]),
    ...(notes.length === 0 ? [] : ['', ...notes.map(({ text }) => `note: ${text}`)]),
  ].join('\n');
}

const inputChars = 40;

/** Returns the running items of a job as a table. */
export function formatRunningItems({ items, more, silent }: RunningList): string {
  const rows = items.map(({ item, step, part, input = '', node, ms, memoryBytes }, at) => [
    // The list begins with the oldest item, so an earlier row with the same item is its first attempt.
    `${item === undefined ? step : item + 1}${items.findIndex((one) => one.part === part && one.item === item) < at ? ' (speculative attempt)' : ''}`,
    input.length > inputChars ? `${input.slice(0, inputChars - 3)}...` : input,
    node,
    formatDuration(ms),
    memoryBytes === undefined ? '' : formatBytes(memoryBytes),
  ]);
  return [
    `${more ? `the ${items.length} oldest running items` : 'running items'}:`,
    formatTable(['ITEM', 'INPUT', 'NODE', 'AGE', 'MEMORY'], rows),
    ...(silent.length === 0 ? [] : [`no reply from ${silent.join(', ')}; these rows come from the last heartbeat`]),
  ].join('\n');
}

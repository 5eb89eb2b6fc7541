import type { Alert, ClusterEvent, JobRow, NodeView } from '@das/contracts';
import { formatBytes, formatDuration, formatCount, formatNumber } from '@das/kernel';
import { formatTable, toTerminalText } from '../../core/format.js';

/** The state of the cluster that `das top` shows. */
export interface TopView {
  readonly nodes: readonly NodeView[];
  /** The totals of a large cluster. `nodes` then contains only some of its nodes. */
  readonly summary?: ClusterEvent['summary'];
  /** Total numbers of slots and of open jobs. The list `jobs` may omit some open jobs. */
  readonly totals: Pick<ClusterEvent, 'slots' | 'jobs'>;
  /** Running and waiting jobs first, and then the newest ended jobs. */
  readonly jobs: readonly JobRow[];
  /** Active alerts. */
  readonly alerts: readonly Alert[];
  /** True if the database does not respond, so that the jobs are unknown. */
  readonly isStoreAway: boolean;
}

export interface Size {
  readonly columns: number;
  readonly rows: number;
}

/** Maximum number of lines for alerts. */
const alertsShown = 3;

/** Formats the complete state, for output that is not a terminal. */
export function formatTop(view: TopView): string {
  const jobs =
    view.jobs.length === 0
      ? []
      : ['', ...shorten(formatJobs(view.jobs).split('\n'), Infinity, 'job', countUnlisted(view))];
  return [summarize(view), ...view.alerts.map(formatAlert), '', ...listNodeLines(view, Infinity), ...jobs].join('\n');
}

/**
 * Returns the lines of a screen of the given size. Nodes use up to half of the screen, and jobs use the rest. If a list is too long, its
 * last line contains the number of further entries. `note` describes a problem with the connection.
 */
export function renderTop(view: TopView, { columns, rows }: Size, note = ''): string[] {
  const alerts = shorten(view.alerts.map(formatAlert), alertsShown, 'alert');
  const head = [`${summarize(view)}  ·  q quits`, ...(note === '' ? [] : [note]), ...alerts, ''];
  const left = Math.max(0, rows - head.length);
  const jobLines = view.jobs.length === 0 ? 0 : view.jobs.length + 2;
  const nodes = listNodeLines(view, Math.max(Math.ceil(left / 2), left - jobLines));
  const jobs =
    view.jobs.length === 0
      ? []
      : ['', ...shorten(formatJobs(view.jobs).split('\n'), left - nodes.length - 1, 'job', countUnlisted(view))];
  return [...head, ...nodes, ...jobs]
    .slice(0, rows)
    .map((line) => [...toTerminalText(line)].slice(0, columns).join(''));
}

/**
 * Returns at most `max` lines. If entries are omitted, the last line says how many. `unlisted` is the number of entries that are already
 * missing in `lines`. They also count as omitted.
 */
function shorten(lines: readonly string[], max: number, what: string, unlisted = 0): string[] {
  if (lines.length <= max && unlisted === 0) return [...lines];
  const shown = Math.min(lines.length, Math.max(0, max - 1));
  return [...lines.slice(0, shown), `… ${formatCount(lines.length - shown + unlisted, `more ${what}`)}`];
}

/** Returns the number of open jobs that are missing in the list `jobs`, because the node sends only a part of a long list. */
function countUnlisted({ jobs, totals }: TopView): number {
  const listed = jobs.filter(({ state }) => state === 'running' || state === 'waiting').length;
  return Math.max(0, totals.jobs.running + totals.jobs.waiting - listed);
}

function summarize({ nodes, summary, totals: { slots, jobs }, isStoreAway }: TopView): string {
  const present = nodes.filter(({ state }) => state === 'alive' || state === 'suspect');
  const leader = nodes.find((node) => node.leader)?.name;
  return [
    `${formatCount(summary?.available ?? present.length, 'node')}, ${slots.busy} of ${formatCount(slots.all, 'slot')} busy`,
    isStoreAway ? 'jobs unknown' : `${formatCount(jobs.running, 'job')} running, ${jobs.waiting} waiting`,
    leader === undefined ? 'no leader' : `${leader} leads`,
  ].join('  ·  ');
}

const formatAlert = ({ code, text }: Alert): string => `! ${code}: ${text}`;
const formatShare = (share: number | undefined): string => (share === undefined ? '' : `${Math.round(share * 100)} %`);

const listNodeLines = ({ nodes, summary }: TopView, max: number): string[] =>
  shorten(formatNodes(nodes).split('\n'), max, 'node', summary === undefined ? 0 : summary.nodes - nodes.length);

function formatNodes(nodes: readonly NodeView[]): string {
  const rows = nodes.map((node) => [
    `${node.name}${node.leader ? ' *' : ''}`,
    node.drained === true ? `${node.state}, drained` : node.state,
    node.slots,
    node.running,
    node.queued,
    formatShare(node.cpu),
    node.memoryBytes === undefined || node.memoryAllBytes === undefined
      ? ''
      : `${formatBytes(node.memoryBytes)} of ${formatBytes(node.memoryAllBytes)}`,
    node.partsPerSecond ?? 0,
  ]);
  return formatTable(['NODE', 'STATE', 'SLOTS', 'BUSY', 'QUEUED', 'CPU', 'MEMORY', 'PARTS/S'], rows);
}

function formatJobs(jobs: readonly JobRow[]): string {
  const rows = jobs.map(({ id, state, slots, items, done, failed, wallMs = 0, name, summary }) => [
    id,
    state,
    slots,
    items === undefined || items === 0 ? '' : formatShare((done + failed) / items),
    failed === 0 ? '' : formatNumber(failed),
    formatDuration(wallMs),
    name.slice(0, 30),
    summary,
  ]);
  return formatTable(['JOB', 'STATE', 'SLOTS', 'DONE', 'FAILED', 'TIME', 'NAME', 'SUMMARY'], rows);
}

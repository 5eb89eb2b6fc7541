import type { NodeSummary } from '@das/contracts';
import { formatCount, formatNumber } from '../../core/format.js';

/** Formats the totals of a list of nodes, and its groups. */
export function formatSummary({ nodes, problems, slots, states, roles, versions, labels }: NodeSummary): string[] {
  const groups = Object.entries({ state: states, role: roles, release: versions, labels })
    .filter(([, list]) => list.length > 0)
    .map(([kind, list]) => kind.padEnd(8) + list.map((one) => `${one.value} (${formatNumber(one.nodes)})`).join(', '));
  const totals = `${formatNumber(nodes)}, ${formatNumber(problems)} with problems, ${formatCount(slots, 'slot')} available`;
  return [`nodes   ${totals}`, ...groups];
}

/** Returns the table of a list. If the table lacks nodes, adds the summary, and says how `command` lists them. */
export function addSummary(table: string, shown: number, summary: NodeSummary | undefined, command: string): string {
  if (summary?.nodes === 0) return `no node matches; \`${command}\` lists all`;
  if (summary === undefined || summary.nodes <= shown) return table;
  const more = `… ${formatNumber(summary.nodes - shown)} more; list them with \`${command} --all\`, or select with --problems, --state, --role, --release, --label or --name`;
  return [table, more, '', ...formatSummary(summary)].join('\n');
}

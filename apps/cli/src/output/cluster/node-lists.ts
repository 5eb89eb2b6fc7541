import { type MembersView, type NodeSummary, type ServiceSummary, formatInstances } from '@das/contracts';
import { formatDuration, formatCount, formatNumber } from '@das/kernel';
import { formatTable } from '../../core/format.js';

/** Formats the members of the gossip protocol, as one node sees them. */
export function formatMembers({ reportedBy, members: list, gossip }: MembersView): string {
  const rows = list.map((member) => [
    member.node,
    member.state,
    formatDuration(member.sinceMs),
    member.address,
    member.route?.join(' > ') ?? (member.version === undefined ? '' : 'direct'),
    member.incarnation,
    member.rttMs === undefined ? '' : `${member.rttMs} ms`,
    member.version ?? '(foreign)',
    member.services.join(','),
    Object.entries(member.labels)
      .map(([name, value]) => `${name}=${value}`)
      .join(','),
  ]);
  const head = ['MEMBER', 'STATE', 'FOR', 'ADDRESS', 'ROUTE', 'INCARNATION', 'RTT', 'VERSION', 'SERVICES', 'LABELS'];
  const lines = [formatTable(head, rows), `reported by ${reportedBy}`];
  if (gossip !== undefined) {
    const { healthScore, encrypted, profile, label, notes } = gossip;
    lines.push(
      `gossip  ${encrypted ? 'encrypted' : 'not encrypted'}, profile ${profile}${label === '' ? '' : `, label ${label}`}, health score ${healthScore}`,
      `notes   ${
        Object.entries(notes)
          .map(([code, count]) => `${code} ${count}`)
          .join(', ') || 'nothing'
      }`,
    );
  }
  return lines.join('\n');
}

/** Formats a table with the instances of each service. */
export function formatServices(services: readonly ServiceSummary[]): string {
  const rows = services.map((one) => [one.service, one.running.count, one.lost.count, formatInstances(one)]);
  return formatTable(['SERVICE', 'RUNNING', 'LOST', 'NODES'], rows);
}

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

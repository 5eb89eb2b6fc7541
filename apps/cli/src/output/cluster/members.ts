import type { MembersView } from '@das/contracts';
import { formatDuration, formatTable } from '../../core/format.js';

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

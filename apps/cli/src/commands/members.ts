import { type Member, type MembersView, api } from '@das/contracts';
import type { Context } from '../context.js';
import { formatDuration, formatTable } from '../core/format.js';
import { addSummary } from '../output/cluster/node-summary.js';
import { type ListOptions, readList } from './nodes.js';

export interface MembersOptions extends ListOptions {
  readonly wide?: boolean;
}

/** `das members`: lists the members of the gossip protocol, as one node sees them. */
export async function printMembers(context: Context<MembersOptions>): Promise<void> {
  const client = await context.createClient();
  const view = await readList(context.options, (query) => client.call(api.listMembers, query));
  const rows = context.options.wide === true ? formatWide(view) : narrow(view);
  const isShort = context.options.wide !== true;
  const text = addSummary(rows, view.members.length, view.summary, 'das members');
  await context.print(isShort ? { reportedBy: view.reportedBy, members: view.members } : view, text);
}

const formatAge = ({ sinceMs }: Member): string => formatDuration(sinceMs);

function narrow({ members: list }: MembersView): string {
  const rows = list.map((member) => [
    member.node,
    member.state,
    formatAge(member),
    member.address,
    member.version ?? '',
  ]);
  return formatTable(['MEMBER', 'STATE', 'FOR', 'ADDRESS', 'VERSION'], rows);
}

function formatWide({ reportedBy, members: list, gossip }: MembersView): string {
  const rows = list.map((member) => [
    member.node,
    member.state,
    formatAge(member),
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

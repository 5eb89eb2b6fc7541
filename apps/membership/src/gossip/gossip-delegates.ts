import type { Clock } from '@das/kernel';
import { type Delegates, type Member, formatAddress } from '@das/memberlist';
import { decodeMeta } from '../core/meta.js';
import type { GossipNotesService } from '../gossip-notes.service.js';
import type { MemberEventKind } from './member-events.js';

/**
 * Time after the start of a node in which it does not warn about an older node with the same name (ms). After a restart, this may be the
 * previous run of the node itself, which other nodes still report.
 */
const previousRunMs = 10_000;

interface DelegateOptions {
  readonly self: string;
  readonly startedAt: number;
  readonly clock: Clock;
  readonly notes: GossipNotesService;
  readonly encodeMeta: (limit: number) => Uint8Array;
  readonly onMemberChanged: (kind: MemberEventKind, member: Member) => void;
  readonly onProbed: (name: string, rttMs: number) => void;
}

/** Passes the events of the gossip library (memberlist) to this service. */
export function createDelegates(options: DelegateOptions): Delegates {
  const { notes, onMemberChanged: changed, onProbed: probed, encodeMeta: meta } = options;
  return {
    nodeMeta: meta,
    onJoin: (member) => changed('joined', member),
    onSuspect: (member) => changed('suspected', member),
    onLeave: (member) => changed(member.state === 'left' ? 'left' : 'dead', member),
    onUpdate: (member) => changed('updated', member),
    onRefute: (member) => changed('updated', member),
    onConflict: (existing, other) => reportConflict(options, existing, other),
    onPing: ({ name }, rttMs) => probed(name, rttMs),
    onNote: ({ code, detail, peer }) => notes.note(code, detail, peer),
  };
}

function reportConflict({ self, startedAt, clock, notes }: DelegateOptions, existing: Member, other: Member): void {
  if (existing.name !== self) {
    const addresses = `${formatAddress(existing)} and ${formatAddress(other)}`;
    notes.note(
      'nameConflict',
      `two nodes are called ${other.name}, at ${addresses}; the second is ignored`,
      other.name,
    );
    return;
  }
  const isPreviousRun = (decodeMeta(other.meta)?.startedAt ?? 0) < startedAt;
  if (isPreviousRun && clock.now() - startedAt < previousRunMs) return;
  notes.note('ownName', nameConflictMessage(self, formatAddress(other)));
}

/** @internal */
export const nameConflictMessage = (name: string, address: string): string =>
  `two processes run as node ${name}: the other one is at ${address}; start one of them with another --name`;

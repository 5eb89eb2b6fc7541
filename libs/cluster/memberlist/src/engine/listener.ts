import type { WireFault } from '../core/codec/wire.js';
import type { Effect, MemberChange, NoteCode } from '../core/effects.js';
import type { Address, Member } from '../core/types.js';

/** An event for a log line. Its code can be counted in a metric. */
export interface EngineNote {
  readonly code:
    | NoteCode
    | `wire.${WireFault['code']}`
    | 'stream'
    | 'transport'
    | 'publicPlaintext'
    | 'pushPull'
    | 'internal';
  readonly detail: string;
  readonly peer?: Address;
}

/** Receives the notifications of a running node, one at a time and in order. If a method throws, the exception is reported as a note. */
export interface EngineListener {
  onMemberChange(change: MemberChange, member: Member): void;
  onConflict(existing: Member, other: Member): void;
  onUserMessage(payload: Uint8Array): void;
  onRemoteState(payload: Uint8Array, join: boolean): void;
  onProbed(member: Member, rttMs: number, payload: Uint8Array): void;
  /** Number of queued broadcasts, reported every `queueCheckIntervalMs`. */
  queueDepth?(waiting: number): void;
  note(note: EngineNote): void;
}

/** Effects that the engine reports to the listener. The engine handles all other effects itself. */
export type Notice = Exclude<
  Effect,
  { readonly kind: 'packet' | 'streamPing' | 'pushPull' | 'pinged' | 'broadcastDone' }
>;

/** Reports an effect to a listener. */
export function notifyListener(listener: EngineListener, notice: Notice): void {
  switch (notice.kind) {
    case 'member':
      return listener.onMemberChange(notice.change, notice.member);
    case 'conflict':
      return listener.onConflict(notice.existing, notice.other);
    case 'userMessage':
      return listener.onUserMessage(notice.payload);
    case 'remoteState':
      return listener.onRemoteState(notice.payload, notice.join);
    case 'probed':
      return listener.onProbed(notice.member, notice.rttMs, notice.payload);
    case 'queueDepth':
      return listener.queueDepth?.(notice.waiting);
    case 'mergeRefused':
      return listener.note({ code: 'mergeRefused', detail: notice.reason });
    case 'note':
      return listener.note({ code: notice.code, detail: notice.detail });
  }
}

import type { Address, Member } from './types.js';

/** A change of a member. `refute`: the member refuted a suspicion. */
export type MemberChange = 'join' | 'leave' | 'update' | 'suspect' | 'refute';

/** Codes of events that are only logged and counted. */
export type NoteCode =
  | 'aliveRefused'
  | 'addressRefused'
  | 'badMember'
  | 'badVersions'
  | 'tableFull'
  | 'wrongNode'
  | 'relaysFull'
  | 'mergeRefused'
  | 'versionMismatch'
  | 'udpBroken'
  | 'probeFailed'
  | 'refuted'
  | 'paused'
  | 'unknownAck'
  | 'remoteError';

/**
 * The actions that the caller of `step` must perform, in the order in which they are returned. They are plain data, without sockets or
 * callbacks.
 */
export type Effect =
  /**
   * Send these messages in as few datagrams as possible, usually one. `crc`: whether to add a checksum. `probe`: the sequence number of a
   * probe, if the messages contain its ping. If sending fails, report this number with the event `sendFailed`.
   */
  | {
      readonly kind: 'packet';
      readonly to: Address;
      readonly messages: readonly Uint8Array[];
      readonly crc: boolean;
      readonly probe?: number;
    }
  /** Ping over TCP and report the result as the event `streamPinged`. */
  | {
      readonly kind: 'streamPing';
      readonly to: Address;
      readonly node: string;
      readonly seqNo: number;
      readonly deadline: number;
    }
  /** Perform a push/pull over TCP and report the reply as the event `pushPull`. */
  | { readonly kind: 'pushPull'; readonly to: Address; readonly node: string }
  /** A member changed. These effects are in the order of the changes. */
  | { readonly kind: 'member'; readonly change: MemberChange; readonly member: Member }
  /** Another node announced itself with the name of an existing member. */
  | { readonly kind: 'conflict'; readonly existing: Member; readonly other: Member }
  | { readonly kind: 'userMessage'; readonly payload: Uint8Array }
  | { readonly kind: 'remoteState'; readonly payload: Uint8Array; readonly join: boolean }
  /** A member acknowledged a direct probe. */
  | { readonly kind: 'probed'; readonly member: Member; readonly rttMs: number; readonly payload: Uint8Array }
  /** The result of a ping that the event `ping` requested. `rttMs` is undefined if there was no reply. */
  | { readonly kind: 'pinged'; readonly id: number; readonly rttMs: number | undefined }
  /** The broadcast with this token has left the queue, because it was sent often enough, replaced or dropped. */
  | { readonly kind: 'broadcastDone'; readonly token: number }
  /** Length of the broadcast queue. If it keeps growing, there are more messages than gossip can send. */
  | { readonly kind: 'queueDepth'; readonly waiting: number }
  /** The complete member list of another node was rejected. */
  | { readonly kind: 'mergeRefused'; readonly reason: string; readonly join: boolean }
  | { readonly kind: 'note'; readonly code: NoteCode; readonly detail: string };

/** State of a member as a node sees it. `left`: the member itself announced that it leaves. */
export type MemberState = 'alive' | 'suspect' | 'dead' | 'left';

/** Address of a node. The bytes (4 or 16) stay as received, because HashiCorp memberlist compares and forwards them unchanged. */
export interface Address {
  readonly addr: Uint8Array;
  readonly port: number;
}

/** The record that a node keeps about a member. The object is never changed, only replaced, so that simulated nodes can share it. */
export interface Member extends Address {
  readonly name: string;
  /** The member's own attributes, at most 512 bytes. */
  readonly meta: Uint8Array;
  /** Six bytes: the minimum, maximum and current version of the protocol, and then of the application's messages. Empty if unknown. */
  readonly vsn: Uint8Array;
  /** Counter that only the member itself increases, to refute a suspicion. */
  readonly incarnation: number;
  readonly state: MemberState;
  /** Time of the last state change (ms of the local clock). */
  readonly stateChange: number;
}

/** Returns a random number in [0, 1). It is the only source of randomness in the core. */
export type Rng = () => number;

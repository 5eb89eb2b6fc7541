/** The inner parts that the simulator checks and changes. Not for production code. */
export type { BullyState } from '../core/bully/types.js';
export { raft } from '../core/raft/raft.js';
export type { RaftState } from '../core/raft/types.js';
export { encodeSlot, mayFollow, readSlots } from '../core/raft/vote-slots.js';
export type { Mono } from '../core/state.js';
export type { StepFunction } from '../core/types.js';
export { Probe, RaftProbe } from './probe.js';

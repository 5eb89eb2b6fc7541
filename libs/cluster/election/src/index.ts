export { strategies } from './core/strategies.js';
export { checkVoters, hashVoters } from './core/raft/voters.js';
export {
  claimOptions,
  membersPollMs,
  readMembersAgainMs,
  readTermAgainMs,
  renewOptions,
  toCoordinatorBody,
  toCoordinatorMessage,
} from './core/messages.js';
export { type Timings, checkTimings, defaultTimings, createRaftTimings } from './core/timings.js';
export type { AddressedMessage, ElectionEffect, ElectionEvent, ElectionMessage } from './core/types.js';
export type { ElectionConfig, ElectorState, StrategyName, TimerKind } from './core/state.js';
export type { RaftMessage, Vote } from './core/raft/types.js';
export { FileVoteStore } from './adapters/file-vote-store.js';
export type { ElectionStrategy } from './core/election-strategy.js';
export type { VoteStore } from './ports/vote-store.js';

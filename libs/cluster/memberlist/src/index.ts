export { formatAddress, formatIp, parseIp } from './core/address.js';
export { type Broadcast, BroadcastQueue } from './core/broadcast-queue.js';
export type { Cipher } from './core/codec/cipher.js';
export { sortMessages } from './core/codec/in-order.js';
export { type Message, decodeMessage } from './core/codec/message.js';
export type { PushPull } from './core/codec/stream-message.js';
export { type KeyProblem, Keyring } from './core/codec/keyring.js';
export type { Wire } from './core/codec/wire.js';
export {
  type Config,
  clusterConfig,
  findConfigProblems,
  lanConfig,
  localConfig,
  getProbePeriod,
  wanConfig,
} from './core/config.js';
export type { Effect, MemberChange } from './core/effects.js';
export type { Hooks, NodeEvent } from './core/hooks.js';
export { limits } from './core/limits.js';
export { type Node, createNode } from './core/node.js';
export { createPushPull } from './core/protocol/push-pull.js';
export { createRng } from './core/random.js';
export { getNextWake, step } from './core/protocol/step.js';
export { getRetransmitLimit } from './core/timing.js';
export type { Address, Member, MemberState, Rng } from './core/types.js';
export type { Delegates } from './delegates.js';
export { Engine, type EngineOptions } from './engine/engine.js';
export type { EngineListener, EngineNote } from './engine/listener.js';
export { MemberlistError, type MemberlistErrorCode } from './errors.js';
export { Memberlist, type MemberlistPorts } from './memberlist.js';
export { DnsResolver, createMemberlist } from './nodejs/create-memberlist.js';
export { NodeCipher } from './nodejs/node-cipher.js';
export { SystemClock } from './nodejs/system-clock.js';
export { type BindOptions } from './nodejs/interfaces.js';
export { UdpTcpTransport } from './nodejs/udp-tcp-transport.js';
export { type MemberlistOptions, resolveOptions } from './options.js';
export type { Cancel, Clock } from './ports/clock.js';
export type { Resolver, Stream, StreamHandler, Transport, TransportHandler } from './ports/transport.js';

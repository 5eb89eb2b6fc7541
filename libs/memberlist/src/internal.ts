/** Exports for the gossip study in tools/gossip-scale. They are not part of the stable interface. */
export { compoundOverhead } from './core/codec/compound.js';
export { crcOverhead } from './core/codec/crc.js';
export { type MapMessage, encodeMessage } from './core/codec/message.js';
export { encodeStream } from './core/codec/stream-message.js';
export { MemberTable, type PositionIndex } from './core/member-table.js';
export { shuffle } from './core/random.js';
export { getPushPullScale } from './core/timing.js';
export { encodeVersions } from './core/versions.js';
export { Alarm } from './engine/alarm.js';
export { createPlainWire } from './memory/plain-wire.js';

import { createHash } from 'node:crypto';
import type { Member } from '@das/contracts';
import { type NodeId, parseNodeId } from '@das/kernel';
import type { Member as Gossiped } from '@das/memberlist';
import { decodeMeta } from '../core/meta.js';
import { describeAddress } from './bus-address.js';

const token = /^[A-Za-z0-9_-]{1,64}$/;

/**
 * Converts a member's name to a node ID.
 * Foreign members may have any name. Characters that are invalid in a NATS subject token are replaced, and a digest keeps the names
 * distinct.
 */
function toNodeId(name: string): NodeId {
  if (token.test(name)) return parseNodeId(name);
  const digest = createHash('sha256').update(name).digest('hex').slice(0, 8);
  return parseNodeId(`${name.replace(/[^A-Za-z0-9_-]/g, '-').slice(0, 55)}-${digest}`);
}

/**
 * Converts a member from the format of the gossip library to the format that all services use. `now`: the current time of the clock that
 * gossip uses (ms).
 */
export function toMember(member: Gossiped, now: number, rttMs?: number): Member {
  const { version, startedAt, role, restUrl, slots, route, services = [], labels = {} } = decodeMeta(member.meta) ?? {};
  return {
    node: toNodeId(member.name),
    state: member.state,
    incarnation: member.incarnation,
    address: describeAddress(member),
    sinceMs: Math.max(0, Math.round(now - member.stateChange)),
    services: [...services],
    labels: { ...labels },
    ...omitUndefined({
      version,
      startedAt,
      role,
      restUrl,
      slots,
      route: route && [...route],
      rttMs: rttMs === undefined ? undefined : Math.round(rttMs * 100) / 100,
    }),
  };
}

const omitUndefined = <T extends object>(fields: T): { [K in keyof T]?: NonNullable<T[K]> } =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as {
    [K in keyof T]?: NonNullable<T[K]>;
  };

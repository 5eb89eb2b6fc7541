import { createHash } from 'node:crypto';
import { type Address, formatAddress } from '@das/memberlist';
import { membershipLimits } from '../limits.js';

/** `fd64:6173::/32`: a private IPv6 network whose bytes spell "das". */
const prefix = Buffer.from('fd646173', 'hex');

/** Returns the address of a node that gossips over the bus. It depends only on the name, so it stays the same after a restart. */
export function createBusAddress(name: string): Address {
  const digest = createHash('sha256').update(name).digest();
  return { addr: Uint8Array.of(...prefix, ...digest.subarray(0, 12)), port: membershipLimits.busPort };
}

/** Returns whether only the bus reaches the address. */
export const isBusAddress = ({ addr }: Address): boolean => addr.length === 16 && prefix.equals(addr.subarray(0, 4));

/** Formats an address for people: `ip:port`, or `bus`. */
export const describeAddress = (address: Address): string => (isBusAddress(address) ? 'bus' : formatAddress(address));

/** Encodes the IP address and the port in hex. Both forms of an IPv4 address give the same text. */
export function encodeAddress({ addr, port }: Address): string {
  const ip = Buffer.from(addr)
    .toString('hex')
    .replace(/^0{20}ffff/, '');
  return `${ip}${port.toString(16).padStart(4, '0')}`;
}

/** Reverses {@link encodeAddress}. */
export function decodeAddress(hex: string): Address {
  return { addr: Uint8Array.from(Buffer.from(hex.slice(0, -4), 'hex')), port: Number.parseInt(hex.slice(-4), 16) };
}

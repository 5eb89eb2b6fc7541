import { hasSameBytes } from './codec/bytes.js';
import type { Address } from './types.js';

const mappedPrefix = [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff];

/** Converts an IPv4-mapped address of 16 bytes to 4 bytes. Returns other addresses unchanged. */
export function unmapIpv4(addr: Uint8Array): Uint8Array {
  const isMapped = addr.length === 16 && mappedPrefix.every((byte, i) => addr[i] === byte);
  return isMapped ? addr.subarray(12) : addr;
}

export function isSameAddress(a: Address, b: Address): boolean {
  return a.port === b.port && hasSameBytes(unmapIpv4(a.addr), unmapIpv4(b.addr));
}

/** Returns whether the bytes have the length of an IP address. */
export function isAddr(addr: Uint8Array | undefined): addr is Uint8Array {
  return addr !== undefined && (addr.length === 4 || addr.length === 16);
}

/** Formats an address as dotted IPv4, or as IPv6 without zero compression. */
export function formatIp(addr: Uint8Array): string {
  const bytes = unmapIpv4(addr);
  if (bytes.length === 4) return bytes.join('.');
  const groups: string[] = [];
  for (let i = 0; i + 1 < bytes.length; i += 2)
    groups.push((((bytes[i] ?? 0) << 8) | (bytes[i + 1] ?? 0)).toString(16));
  return groups.join(':');
}

/** Formats an address for an IPv6 socket. Such a socket reaches IPv4 addresses only in the mapped form `::ffff:10.0.0.1`. */
export function formatIpV6(addr: Uint8Array): string {
  const ip = formatIp(addr);
  return ip.includes(':') ? ip : `::ffff:${ip}`;
}

/** Returns whether the address is `0.0.0.0` or `::`, which means all addresses of a host. */
export function isUnspecified(addr: Uint8Array): boolean {
  return unmapIpv4(addr).every((byte) => byte === 0);
}

/** Formats `ip:port`, with an IPv6 address in brackets. */
export function formatAddress({ addr, port }: Address): string {
  const ip = formatIp(addr);
  return ip.includes(':') ? `[${ip}]:${port}` : `${ip}:${port}`;
}

/** Parses an IP address to its 4 or 16 bytes. Returns undefined for other texts, including addresses with a zone (`%eth0`). */
export function parseIp(text: string): Uint8Array | undefined {
  return text.includes(':') ? parseV6(text) : parseV4(text);
}

function parseV4(text: string): Uint8Array | undefined {
  const parts = text.split('.');
  const valid = parts.length === 4 && parts.every((part) => /^(0|[1-9]\d{0,2})$/.test(part) && Number(part) < 256);
  return valid ? Uint8Array.from(parts, Number) : undefined;
}

function parseV6(text: string): Uint8Array | undefined {
  const halves = convertIpv4Tail(text).split('::');
  if (halves.length > 2) return undefined;
  const [head, tail] = halves.map((half) => (half === '' ? [] : parseGroups(half)));
  if (head === undefined || (halves.length === 2 && tail === undefined)) return undefined;
  const missing = 8 - head.length - (tail?.length ?? 0);
  if (halves.length === 1 ? missing !== 0 : missing < 1) return undefined;
  const groups = [...head, ...Array<number>(missing).fill(0), ...(tail ?? [])];
  return Uint8Array.from(groups.flatMap((group) => [group >> 8, group & 0xff]));
}

/**
 * Replaces an IPv4 address at the end of an IPv6 address (`::ffff:10.0.0.1`) by two groups of 16 bits. An IPv4 address at any other place
 * is invalid.
 */
function convertIpv4Tail(text: string): string {
  const start = text.lastIndexOf(':') + 1;
  const v4 = parseV4(text.slice(start));
  if (v4 === undefined) return text;
  const hex = Array.from(v4, (byte) => byte.toString(16).padStart(2, '0')).join('');
  return `${text.slice(0, start)}${hex.slice(0, 4)}:${hex.slice(4)}`;
}

/** Parses the groups of an IPv6 address, which have 16 bits each. */
function parseGroups(text: string): number[] | undefined {
  const parts = text.split(':');
  const isValid = parts.every((part) => /^[0-9a-fA-F]{1,4}$/.test(part));
  return isValid ? parts.map((part) => Number.parseInt(part, 16)) : undefined;
}

/** A network: all addresses that start with the first `bits` bits of `addr`. */
export interface Cidr {
  readonly addr: Uint8Array;
  readonly bits: number;
}

/** Parses a network in CIDR notation, for example `10.0.0.0/8` or `fd00::/8`. */
export function parseCidr(text: string): Cidr | undefined {
  const [ip, size, ...rest] = text.split('/');
  const addr = parseIp(ip ?? '');
  if (addr === undefined || size === undefined || rest.length > 0 || !/^\d{1,3}$/.test(size)) return undefined;
  const bits = Number(size);
  return bits <= addr.length * 8 ? { addr, bits } : undefined;
}

/** Returns whether a node with this address may join. An empty list allows all addresses, as in HashiCorp memberlist. */
export function isAllowed(addr: Uint8Array, allowed: readonly Cidr[]): boolean {
  return allowed.length === 0 || allowed.some((cidr) => contains(cidr, unmapIpv4(addr)));
}

function contains({ addr, bits }: Cidr, ip: Uint8Array): boolean {
  if (addr.length !== ip.length) return false;
  return ip.every((byte, i) => {
    const mask = (0xff00 >> Math.min(8, Math.max(0, bits - i * 8))) & 0xff;
    return (byte & mask) === ((addr[i] ?? 0) & mask);
  });
}

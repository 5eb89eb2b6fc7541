import { networkInterfaces } from 'node:os';
import { isAllowed, isUnspecified, parseCidr, parseIp, unmapIpv4 } from '../core/address.js';
import type { Address } from '../core/types.js';

/** Addresses that a node listens on and announces. */
export interface BindOptions {
  /** Address to listen on. `0.0.0.0` and `::` mean all addresses of the host. */
  readonly bindAddr: string;
  /** Port for datagrams and streams. 0 selects a free port. */
  readonly bindPort: number;
  /** Address that is announced to other nodes, if it is not the bound address, for example behind NAT. */
  readonly advertiseAddr?: string | undefined;
  readonly advertisePort?: number | undefined;
}

const privateNetworks = [
  '10.0.0.0/8',
  '172.16.0.0/12',
  '192.168.0.0/16',
  '100.64.0.0/10',
  '127.0.0.0/8',
  '169.254.0.0/16',
  'fc00::/7',
  'fe80::/10',
  '::1/128',
]
  .map(parseCidr)
  .filter((cidr) => cidr !== undefined);

/** Returns whether an address is public. */
export function isPublic(addr: Uint8Array): boolean {
  return !isAllowed(addr, privateNetworks);
}

/**
 * Returns the address that this node announces to other nodes: the configured address, or if there is none, the address that the node
 * listens on. If the node listens on all addresses, it announces one address of this host, preferably a private one.
 * @throws RangeError if the configured address is not an IP address
 */
export function getAdvertisedAddress(options: BindOptions, boundPort: number): Address {
  const { bindAddr, advertiseAddr, advertisePort } = options;
  const bound = parseIp(bindAddr);
  const isWildcard = bound !== undefined && isUnspecified(bound);
  const text = advertiseAddr ?? (isWildcard ? findHostAddress(unmapIpv4(bound).length === 16) : bindAddr);
  const addr = parseIp(text);
  if (addr === undefined) throw new RangeError(`not an IP address: ${JSON.stringify(text)}`);
  const port = advertiseAddr === undefined ? boundPort : (advertisePort ?? boundPort);
  return { addr, port };
}

/**
 * Returns an address of this host that other nodes can reach. Prefers IPv4 to IPv6, because every node can send to IPv4 addresses. Among
 * the addresses of one kind, prefers private ones. If the host has no such address, returns the loopback address.
 */
function findHostAddress(allowsIpv6: boolean): string {
  const all = Object.values(networkInterfaces()).flatMap((entries) => entries ?? []);
  const external = all.filter(({ internal }) => !internal);
  const v4 = external.filter(({ family }) => family === 'IPv4');
  // Skip link-local addresses, which have a scope. They are valid only together with the name of a network interface, and this name differs
  // between hosts.
  const v6 = external.filter((entry) => allowsIpv6 && entry.family === 'IPv6' && entry.scopeid === 0);
  const candidates = (v4.length > 0 ? v4 : v6).map(({ address }) => address);
  const isPrivate = (ip: string): boolean => {
    const addr = parseIp(ip);
    return addr !== undefined && !isPublic(addr);
  };
  return candidates.find(isPrivate) ?? candidates[0] ?? '127.0.0.1';
}

import { type Config, protocolVersions } from './config.js';

/** Number of bytes of complete version information. */
export const versionBytes = 6;

/** Returns the version information of this node. */
export function encodeVersions({ protocolVersion, delegateVersion }: Config): Uint8Array {
  return Uint8Array.of(protocolVersions.min, protocolVersions.max, protocolVersion, ...delegateVersion);
}

/**
 * Returns the latest protocol version that a peer supports, or 0 if it is unknown. Version 3 adds pings over TCP, 4 adds nacks, and 5 adds
 * checksums.
 */
export function getNewestProtocol(vsn: Uint8Array): number {
  return vsn.length >= versionBytes ? (vsn[1] ?? 0) : 0;
}

/**
 * Returns whether the version information of a peer is invalid. Fewer than three bytes are valid, and mean that the versions are unknown.
 */
export function isInvalidVersion(vsn: Uint8Array): boolean {
  const [min = 0, max = 0] = vsn;
  return vsn.length >= 3 && (min === 0 || max === 0 || min > max);
}

/** The protocol versions of one node. They are compared before two member lists are merged. */
export interface Versioned {
  readonly name: string;
  readonly vsn: Uint8Array;
  /** Whether the node is alive. The versions that a dead node supports are ignored. */
  readonly alive: boolean;
}

interface Range {
  min: number;
  max: number;
}

/**
 * Returns the reason why two clusters cannot merge, or undefined if they can. Every living node must support the current version of every
 * node (memberlist `memberlist.go`, verifyProtocol).
 */
export function findVersionProblem(remote: readonly Versioned[], local: readonly Versioned[]): string | undefined {
  const protocol: Range = { min: 0, max: 255 };
  const delegate: Range = { min: 0, max: 255 };
  const all = [...remote, ...local];
  for (const { vsn } of all.filter((node) => node.alive && node.vsn.length >= versionBytes)) {
    restrictRange(protocol, vsn[0], vsn[1]);
    restrictRange(delegate, vsn[3], vsn[4]);
  }
  for (const { name, vsn } of all) {
    // A node without version information counts as version 0.
    const [current = 0, delegateCurrent = 0] = vsn.length >= versionBytes ? [vsn[2], vsn[5]] : [];
    const problem =
      describeIncompatibility(name, 'protocol', current, protocol) ??
      describeIncompatibility(name, 'delegate protocol', delegateCurrent, delegate);
    if (problem !== undefined) return problem;
  }
  return undefined;
}

function restrictRange(range: Range, min = 0, max = 0): void {
  range.min = Math.max(range.min, min);
  range.max = Math.min(range.max, max);
}

function describeIncompatibility(name: string, what: string, version: number, range: Range): string | undefined {
  if (version >= range.min && version <= range.max) return undefined;
  return `Node '${name}' ${what} version (${version}) is incompatible: [${range.min}, ${range.max}]`;
}

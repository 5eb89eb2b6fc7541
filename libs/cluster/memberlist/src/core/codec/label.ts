import { limits } from '../limits.js';
import { concat, hasSameBytes, noBytes } from './bytes.js';
import { codes } from './schema.js';
import { type Decoded, toDecoded, decodeError } from './struct.js';

/**
 * Defines the label of a node, and how the node checks received labels. A label is a name at the start of each packet and stream. It
 * separates clusters that use the same network. An empty label disables labels.
 */
export interface LabelPolicy {
  readonly label: Uint8Array;
  /**
   * Set this option if a proxy removes the label header before packets reach this node. The node then accepts packets without a label
   * header, and rejects packets that have one.
   */
  readonly skipInboundLabelCheck: boolean;
}

/** Returns the size of the label header, in bytes. */
export function getLabelOverhead(label: Uint8Array): number {
  return label.length === 0 ? 0 : 2 + label.length;
}

/**
 * Returns the label header of a packet or stream. If the label is empty, there is no header. The header contains the length in one byte, so
 * a label can have at most 255 bytes.
 */
export function createLabelHeader(label: Uint8Array): Uint8Array {
  return label.length === 0 ? noBytes : concat([Uint8Array.of(codes.label, label.length), label]);
}

/** Adds the label header to a packet. */
export function addLabel(bytes: Uint8Array, label: Uint8Array): Uint8Array {
  return label.length === 0 ? bytes : concat([createLabelHeader(label), bytes]);
}

/** A label and the bytes after its header. */
export interface Labelled {
  readonly label: Uint8Array;
  readonly rest: Uint8Array;
}

/** Removes the label header. The label is empty if there is no header. Returns `short` if the header is incomplete. */
export function removeLabel(bytes: Uint8Array): Decoded<Labelled> | 'short' {
  if (bytes[0] !== codes.label) return toDecoded({ label: noBytes, rest: bytes });
  const size = bytes[1];
  if (size === undefined) return 'short';
  if (size === 0 || size > limits.labelBytesMax) return decodeError('label header has an empty label');
  if (bytes.length < 2 + size) return 'short';
  return toDecoded({ label: bytes.slice(2, 2 + size), rest: bytes.subarray(2 + size) });
}

/** Returns the reason to reject a packet or stream with this label, or undefined to accept it. */
export function findLabelProblem(found: Uint8Array, policy: LabelPolicy): string | undefined {
  if (policy.skipInboundLabelCheck) return found.length > 0 ? 'unexpected double label' : undefined;
  return hasSameBytes(found, policy.label) ? undefined : 'label does not match';
}

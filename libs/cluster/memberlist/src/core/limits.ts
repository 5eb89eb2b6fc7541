/**
 * Limits for the memory and work that other nodes can cause on this node. Sizes in bytes. If HashiCorp memberlist has the same limit, the
 * value is the one of its latest version.
 */
export const limits = {
  /** Size of a member's attributes in an `alive` message. */
  metaBytesMax: 512,
  /** Length of a label. Messages store this length in one byte. */
  labelBytesMax: 255,
  /** Length of a member's name. Every message about the member contains the name. */
  nameBytesMax: 512,
  /** Number of parts of a compound message. memberlist up to 0.3.1 misreads compounds that have more parts. */
  compoundPartsMax: 127,
  /** Number of messages in one datagram, including nested ones. */
  packetMessagesMax: 1024,
  /** Nesting depth of compound and compressed messages. */
  nestingMax: 8,
  /** Number of decompressed bytes in one datagram, all parts together. */
  packetInflatedBytesMax: 1 << 20,
  /** Size of a datagram. */
  packetBytesMax: 65_536,
  /** Length of an encrypted message on a stream, as declared in its header. */
  streamSealedBytesMax: 20 << 20,
  /** Size of a message on a stream, after decryption and decompression. */
  streamBytesMax: 40 << 20,
  /** Number of members in the header of a push/pull. */
  pushPullNodesMax: 1 << 20,
  /**
   * Number of decoding steps that every stream may cause, even a short one. A peer that sends a record in tiny chunks causes much work,
   * because the incomplete record is decoded again with each chunk.
   */
  streamStepsFree: 1 << 20,
  /** Additional decoding steps that a stream may cause for each received byte. */
  streamStepsPerByte: 16,
  /** Size of the application data in a push/pull. */
  userStateBytesMax: 20 << 20,
  /** Size of a user message over TCP. */
  userMessageBytesMax: 20 << 20,
  /**
   * Size of the record of one member in a push/pull. This limit is low, because an incomplete record is decoded again whenever more bytes
   * arrive.
   */
  nodeStateBytesMax: 65_536,
  /** Nesting depth of unknown values that the decoder skips. */
  skippedDepthMax: 16,
  /** Number of open inbound streams. Further streams are closed immediately. */
  inboundStreamsMax: 512,
  /** Number of streams that this node has closed but the peer has not. If there are more, the oldest one is destroyed. */
  lingeringStreamsMax: 512,
  /** Total size of the buffers of all open inbound streams. The stream that would exceed the limit is closed. */
  inboundBytesMax: 128 << 20,
  /** Maximum number of members in the table. Without a limit, anyone could fill the memory of an unencrypted cluster. */
  membersMax: 200_000,
  /** Number of concurrent probes that this node performs on behalf of other nodes. */
  relaysMax: 1024,
  /** Number of messages in one broadcast queue. */
  broadcastsMax: 65_536,
} as const;

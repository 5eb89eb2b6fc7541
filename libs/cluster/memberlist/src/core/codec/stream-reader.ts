import { limits } from '../limits.js';
import { concat, noBytes, readU32 } from './bytes.js';
import { inflate } from './compress.js';
import { decrypt } from './encryption.js';
import { findLabelProblem, removeLabel } from './label.js';
import { MsgpackReader } from './msgpack-reader.js';
import { codes } from './schema.js';
import { StreamBody, type StreamProgress, more, createStreamFault } from './stream-body.js';
import { frameHeadBytes } from './stream-message.js';
import { readStruct } from './struct.js';
import type { Wire } from './wire.js';
import { Work } from './work.js';

/**
 * Reads one message from a stream, in chunks of any size.
 * An unencrypted message has no length prefix, and the sender does not close its side. So this class must detect where the message ends.
 * Any bytes after the message are ignored.
 */
export class StreamReader {
  #bytes: Uint8Array = noBytes;
  #length = 0;
  #labelPending: boolean;
  #done: StreamProgress | undefined;
  readonly #body: StreamBody;
  /** The decoding work so far. */
  readonly work = new Work();

  /**
   * `from`: the side whose message is read. The side that opened the stream (`dialler`) sends the label header first. The reply of the
   * `listener` has no label header.
   */
  constructor(
    private readonly wire: Wire,
    from: 'dialler' | 'listener',
  ) {
    this.#labelPending = from === 'dialler';
    this.#body = new StreamBody(this.work);
  }

  /** Number of bytes that are buffered for an incomplete message. */
  get bufferedBytes(): number {
    return this.#bytes.length;
  }

  /** Processes a chunk. After a message or a fault, every further call returns the same result. */
  feed(chunk: Uint8Array): StreamProgress {
    if (this.#done !== undefined) return this.#done;
    const progress =
      this.#checkWork() ??
      (this.#append(chunk) ? this.#advance() : createStreamFault('tooLarge', 'stream is too long'));
    if (progress.kind === 'more') return progress;
    this.#done = progress;
    this.#bytes = noBytes;
    return progress;
  }

  /** Limits the decoding work. An incomplete record is decoded again with every chunk, so a peer could cause much work with tiny chunks. */
  #checkWork(): StreamProgress | undefined {
    const stepsMax = limits.streamStepsFree + limits.streamStepsPerByte * this.#length;
    return this.work.steps > stepsMax
      ? createStreamFault('tooLarge', 'stream requires too much decoding work')
      : undefined;
  }

  #append(chunk: Uint8Array): boolean {
    const needed = this.#length + chunk.length;
    if (needed > limits.streamBytesMax) return false;
    if (needed > this.#bytes.length) {
      const larger = new Uint8Array(Math.max(needed, this.#bytes.length * 2, 1024));
      larger.set(this.#bytes.subarray(0, this.#length));
      this.#bytes = larger;
    }
    this.#bytes.set(chunk, this.#length);
    this.#length = needed;
    return true;
  }

  #advance(): StreamProgress {
    if (this.#labelPending) {
      const problem = this.#takeLabel();
      if (problem !== undefined) return problem;
    }
    const bytes = this.#bytes.subarray(0, this.#length);
    if (bytes.length === 0) return more;
    if (bytes[0] === codes.encrypted) return this.#readEncrypted(bytes);
    if (this.wire.keyring.primary !== undefined && this.wire.verifyIncoming) {
      return createStreamFault('plaintext', 'encryption is configured but the remote stream is not encrypted');
    }
    if (bytes[0] === codes.compressed) return this.#readCompressed(bytes);
    return this.#body.parse(bytes);
  }

  /**
   * Removes and checks the label header. Returns undefined if the label is correct, `more` if the header is incomplete, and otherwise a
   * fault.
   */
  #takeLabel(): StreamProgress | undefined {
    if (this.#length === 0) return more;
    const labelled = removeLabel(this.#bytes.subarray(0, this.#length));
    if (labelled === 'short') return more;
    if (!labelled.ok) return createStreamFault('label', labelled.problem);
    const problem = findLabelProblem(labelled.value.label, this.wire);
    if (problem !== undefined) return createStreamFault('label', problem);
    this.#labelPending = false;
    this.#bytes = labelled.value.rest.slice();
    this.#length = this.#bytes.length;
    return undefined;
  }

  #readEncrypted(bytes: Uint8Array): StreamProgress {
    if (this.wire.keyring.primary === undefined) {
      return createStreamFault('decrypt', 'remote stream is encrypted and encryption is not configured');
    }
    if (bytes.length < frameHeadBytes) return more;
    const length = readU32(bytes, 1);
    if (length > limits.streamSealedBytesMax)
      return createStreamFault('tooLarge', `encrypted stream of ${length} bytes`);
    const end = frameHeadBytes + length;
    if (bytes.length < end) return more;
    const aad = concat([bytes.subarray(0, frameHeadBytes), this.wire.label]);
    const opened = decrypt(this.wire.cipher, this.wire.keyring, bytes.subarray(frameHeadBytes, end), aad);
    if (!opened.ok) return createStreamFault('decrypt', opened.problem);
    if (opened.value[0] === codes.compressed) return requireComplete(this.#readCompressed(opened.value));
    return requireComplete(this.#body.parse(opened.value));
  }

  #readCompressed(bytes: Uint8Array): StreamProgress {
    const wrapper = readStruct('compressed', new MsgpackReader(bytes, 1, this.work));
    if ('fault' in wrapper) {
      return wrapper.fault === 'short' ? more : createStreamFault('malformed', `compressed: ${wrapper.fault.problem}`);
    }
    const content = inflate(wrapper.value, limits.streamBytesMax, this.work);
    return content.ok
      ? requireComplete(this.#body.parse(content.value))
      : createStreamFault('malformed', content.problem);
  }
}

/**
 * Reports a fault if the content of an encrypted or compressed message is incomplete. The whole message has already arrived, so the missing
 * bytes will never follow.
 */
function requireComplete(progress: StreamProgress): StreamProgress {
  return progress.kind === 'more' ? createStreamFault('truncated', 'message is truncated') : progress;
}

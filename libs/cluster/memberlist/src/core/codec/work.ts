/**
 * Counts the work of decoding. Streams that cause too much work are rejected. Tests use the numbers to limit the cost of hostile input
 * without measuring time.
 */
export class Work {
  /** Number of decoded values, plus the number of bytes in texts and byte fields. */
  steps = 0;
  /** Number of decompressed bytes, including the bytes of invalid input. */
  inflatedBytes = 0;
}

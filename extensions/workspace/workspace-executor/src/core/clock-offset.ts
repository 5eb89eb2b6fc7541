/**
 * Returns how far the submitter's clock is ahead of the node's clock (ms). `answered` is the submitter's time of a reply, and the
 * other two are times of the node. The reply counts as instant, because a file from the future would hide a later change of its input.
 */
export function measureClockOffset(asked: number, answered: number, received: number): number {
  const mayBeEqual = asked <= answered && answered <= received;
  return mayBeEqual ? 0 : answered - received;
}

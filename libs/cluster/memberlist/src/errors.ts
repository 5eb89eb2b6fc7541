/** Stable codes of {@link MemberlistError}. Programs use them to distinguish errors. */
export type MemberlistErrorCode =
  | 'CONFIG_INVALID'
  | 'ADDRESS_IN_USE'
  | 'JOIN_FAILED'
  | 'BROADCAST_TIMEOUT'
  | 'UNKNOWN_MEMBER'
  | 'NO_PING_RESPONSE'
  | 'SEND_FAILED'
  | 'META_TOO_LARGE'
  | 'CLOSED';

/** An error of this library. The failed call has changed nothing, unless the method documents something else. */
export class MemberlistError extends Error {
  override readonly name = 'MemberlistError';

  constructor(
    readonly code: MemberlistErrorCode,
    message: string,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
}

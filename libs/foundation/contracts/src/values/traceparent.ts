/** The value of the W3C header `traceparent`: a version, a trace ID, a span ID and flags. An ID of only zeros is invalid. */
const pattern = /^[0-9a-f]{2}-(?!0{32})[0-9a-f]{32}-(?!0{16})[0-9a-f]{16}-[0-9a-f]{2}$/;

/** Returns whether a job can continue the trace that this text names. */
export const isTraceparent = (text: string | undefined): text is string => pattern.test(text ?? '');

import { RequestError } from './api.js';

/** Header with which the cluster recognizes a repeated submission. */
export type KeyHeader = Readonly<Record<'idempotency-key', string>>;

/** For each submission with an unknown outcome: its content and its key. */
const keys = new Map<string, string>();

/**
 * Sends a submission in such a way that a repetition creates no second job. If the response is lost, the cluster may have created the job.
 * The next submission with the same `content` then has the same key, and returns that job.
 */
export async function submitOnce<T>(content: string, submit: (header: KeyHeader) => Promise<T>): Promise<T> {
  const key = keys.get(content) ?? createKey();
  keys.set(content, key);
  try {
    const response = await submit({ 'idempotency-key': key });
    keys.delete(content);
    return response;
  } catch (error) {
    if (isRejected(error)) keys.delete(content);
    throw error;
  }
}

/** Returns whether the node has rejected a submission. In this case, no job exists. */
const isRejected = (error: unknown): boolean =>
  error instanceof RequestError && error.status >= 400 && error.status < 500 && error.code !== 'IDEMPOTENCY_KEY_IN_USE';

/** Returns a random key. `crypto.randomUUID` is not available over plain HTTP. */
const createKey = (): string =>
  [...crypto.getRandomValues(new Uint8Array(16))].map((byte) => byte.toString(16).padStart(2, '0')).join('');

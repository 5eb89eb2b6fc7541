import { RequestError } from './api.js';

/** Header with which the cluster recognizes a repeated submission. */
export type KeyHeader = Readonly<Record<'idempotency-key', string>>;

/** The place that keeps the key of a submission with an unknown outcome. The key must survive a reload. */
export interface KeyPlace {
  readonly key: string | undefined;
  readonly keep: (key: string | undefined) => Promise<void> | void;
}

const usedKeyCodes = new Set<string | undefined>(['IDEMPOTENCY_KEY_REUSED', 'IDEMPOTENCY_KEY_CANCELLED']);

/** Returns a place in the storage of this tab. `name` describes the submission. */
export const keepInTab = (name: string): KeyPlace => ({
  key: window.sessionStorage.getItem(name) ?? undefined,
  keep: (key) =>
    key === undefined ? window.sessionStorage.removeItem(name) : window.sessionStorage.setItem(name, key),
});

/**
 * Sends a submission in such a way that a repetition creates no second job. If the response is lost, the cluster may have created the job.
 * The next submission then has the same key, and returns that job. The key also stays after a refusal, which says nothing about earlier tries.
 * If there were none, the key is dropped, because other tabs get it with the draft.
 * @throws the errors of `submit`; RequestError if an earlier try with other content has created a job.
 */
export async function submitOnce<T>(
  { key: earlier, keep }: KeyPlace,
  submit: (header: KeyHeader) => Promise<T>,
): Promise<T> {
  const key = earlier ?? createKey();
  await keep(key);
  try {
    const response = await submit({ 'idempotency-key': key }).catch(async (error: unknown) => {
      if (earlier === undefined && isRefusal(error)) await keep(undefined);
      throw error;
    });
    await keep(undefined);
    return response;
  } catch (error) {
    if (!(error instanceof RequestError && usedKeyCodes.has(error.code))) throw error;
    await keep(undefined);
    const hint = 'Look for it on the page Jobs. To create another job with your changes, submit again.';
    throw new RequestError(
      error.status,
      'The last submission has created a job, although its response was lost.',
      error.code,
      hint,
    );
  }
}

/** With the status 409, the browser has repeated the request by itself. */
const isRefusal = (error: unknown): boolean =>
  error instanceof RequestError && error.status >= 400 && error.status < 500 && error.status !== 409;

/** Returns a random key. `crypto.randomUUID` is not available over plain HTTP. */
const createKey = (): string =>
  [...crypto.getRandomValues(new Uint8Array(16))].map((byte) => byte.toString(16).padStart(2, '0')).join('');

import { RequestError } from './api.js';
import { submitOnce } from './submit-once.js';

describe('submitOnce', () => {
  let key: string | undefined;
  const keep = (kept: string | undefined): void => {
    key = kept;
  };
  const lost = new RequestError(0, 'The node does not respond.');
  const submit = async (error?: Error): Promise<string> => {
    let used = '';
    await submitOnce({ key, keep }, (header) => {
      used = header['idempotency-key'];
      return error === undefined ? Promise.resolve() : Promise.reject(error);
    }).catch(() => undefined);
    return used;
  };

  it('repeats a submission without a response with the same key, also after a refusal, until it succeeds', async () => {
    const first = await submit(lost);
    expect(await submit(new RequestError(429, 'Too many requests.'))).toBe(first);
    expect(await submit()).toBe(first);
    expect(await submit()).not.toBe(first);
  });

  it('keeps no key if the first try is refused', async () => {
    await submit(new RequestError(400, 'The script has a syntax error.'));
    expect(key).toBeUndefined();
  });

  it('uses a new key after the node has said that the key belongs to a job with other content', async () => {
    const first = await submit(lost);
    await submit(new RequestError(422, 'The key is used.', 'IDEMPOTENCY_KEY_REUSED'));
    expect(await submit()).not.toBe(first);
  });
});

import type { HttpInit, Reply } from '@das/api-client';
import { FakeClock, flushPromises } from '@das/testing';
import { Connection } from './connection.js';

/** Submits to a node that gives these replies, and then repeats the last one. Without a reply, the connection breaks. */
async function submit(...replies: (readonly [status: number, code: string] | undefined)[]) {
  const clock = new FakeClock();
  const keys: unknown[] = [];
  class Fake extends Connection {
    override async request(url: string, { headers }: HttpInit): Promise<Reply> {
      if (url.endsWith('/health/ready')) return Response.json({ reasons: [] });
      const reply = replies[Math.min(keys.push(headers?.['idempotency-key']), replies.length) - 1];
      if (reply === undefined) throw new Error('socket hang up');
      const [status, code] = reply;
      return Response.json({ id: 'j-1', type: '', title: '', detail: 'no', status, code }, { status });
    }
  }
  let outcome: unknown;
  const keep = (value: unknown) => (outcome = value);
  void new Fake(['http://node'], { discover: false }, clock)
    .submit({ body: {} }, new AbortController().signal)
    .then(keep, keep);
  for (let seconds = 0; outcome === undefined && seconds < 1_000; seconds += 1) {
    await flushPromises();
    clock.advance(1_000);
  }
  return { outcome, keys: [...new Set(keys)] };
}

describe('a submission', () => {
  it('waits for a busy node, however long that takes', async () => {
    const busy = Array.from({ length: 200 }, () => [429, 'NODE_BUSY'] as const);
    expect(await submit(...busy, [202, ''])).toMatchObject({ outcome: { id: 'j-1' }, keys: [expect.any(String)] });
  });

  it.each([[undefined], [[503, 'STORE_UNAVAILABLE']], [[409, 'IDEMPOTENCY_KEY_IN_USE']]] as const)(
    'says that the job may exist, and has its key, after %j',
    async (reply) => {
      const { outcome, keys } = await submit(reply);
      expect(keys).toHaveLength(1);
      expect(outcome).toMatchObject({ idempotencyKey: keys[0], message: expect.stringContaining('the job may exist') });
    },
  );

  /** Returns the seconds after which a submission fails whose nodes hold it forever, and report this outage. */
  async function submitDuring(component: string, body: object = {}) {
    const clock = new FakeClock();
    class Frozen extends Connection {
      override async request(url: string, { signal }: HttpInit): Promise<Reply> {
        if (url.includes('/health/'))
          return Response.json({ reasons: ['frozen'], annotations: [{ code: 'outage', component }] });
        return new Promise((_, reject) => {
          if (signal?.aborted === true) reject(signal.reason as Error);
          signal?.addEventListener('abort', () => reject(signal.reason as Error));
        });
      }
    }
    let error: unknown;
    const client = new Frozen(['http://a', 'http://b', 'http://c'], { discover: false }, clock);
    client.retryUntil(Infinity);
    client.submit({ body }, new AbortController().signal).catch((thrown: unknown) => (error = thrown));
    let seconds = 0;
    for (; error === undefined && seconds < 100; seconds++) {
      clock.advance(1_000);
      await flushPromises();
    }
    return { seconds, error };
  }

  it.each([[{}], [new FormData()]])(
    'fails after 30 s without a database, and says that the job may exist',
    async (body) => {
      const message = expect.stringMatching(/unable to store a job for 30 s: frozen.*the job may exist/s) as string;
      expect(await submitDuring('store', body)).toMatchObject({
        seconds: 30,
        error: { name: 'NoClusterError', message, idempotencyKey: expect.any(String) },
      });
    },
  );

  it('continues an upload while only the leader is missing', async () =>
    expect(await submitDuring('leader', new FormData())).toEqual({ seconds: 100, error: undefined }));

  it('has no key after a refusal', async () => {
    const { outcome } = await submit([400, 'SCRIPT_SYNTAX']);
    expect(outcome).toMatchObject({ message: 'no' });
    expect(outcome).not.toHaveProperty('idempotencyKey');
  });
});

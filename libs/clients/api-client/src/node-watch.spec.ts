import { api } from '@das/contracts';
import { FakeClock } from '@das/testing';
import { ClusterClient } from './cluster-client.js';
import { callAfterSilence, quietMs, responseTimeoutMs, uploadTimeoutMs } from './node-watch.js';

it('reads the response that has arrived while the process was suspended', async () => {
  const clock = new FakeClock();
  const timers = jest.spyOn(clock, 'callAfter');
  const client = new ClusterClient({ urls: ['http://a'], token: 't' }, clock);
  jest.spyOn(client, 'request').mockImplementation(async (_, { signal }) => {
    // After a suspension, all timers are overdue, and fire before any input is read.
    for (const [, fire] of timers.mock.calls.splice(0)) fire();
    signal?.throwIfAborted();
    return new Response('{}');
  });
  expect(await client.call(api.listNodes, {})).toEqual({});
});

it('reports silence on time, and can be cancelled until then', () => {
  const clock = new FakeClock();
  const fire = jest.fn();
  callAfterSilence(clock, responseTimeoutMs, fire);
  const cancel = callAfterSilence(clock, responseTimeoutMs, fire);
  clock.advance(responseTimeoutMs - 1);
  cancel();
  clock.advance(1);
  expect(fire).toHaveBeenCalledTimes(1);
});

describe('an upload that takes longer than a response may', () => {
  /** Starts an upload to a single node. The node responds to the checks of the client while `node.isLive` is true. */
  function startUpload() {
    const clock = new FakeClock();
    const client = new ClusterClient({ urls: ['http://a'], token: 't' }, clock);
    const node = { isLive: true, isRefusing: false, respond: (): void => undefined, reset: (): void => undefined };
    jest.spyOn(client, 'request').mockImplementation(
      (_, { body, signal }) =>
        new Promise((resolve, reject) => {
          const respond = () => resolve(new Response('{}'));
          const reset = () => reject(new Error('ECONNRESET'));
          signal?.addEventListener('abort', () => reject(signal.reason as Error));
          if (body !== undefined) Object.assign(node, { respond, reset });
          else if (node.isRefusing) reset();
          else if (node.isLive) respond();
        }),
    );
    const reply = client.call(api.putObject, { sha256: '0'.repeat(64) }, { upload: new Blob(['bytes']) });
    const outcome = reply.catch((error: Error) => error.message);
    const wait = async (ms: number): Promise<void> => {
      for (let waitedMs = 0; waitedMs < ms; waitedMs += 1_000) {
        clock.advance(1_000);
        await new Promise(setImmediate);
      }
    };
    return { client, node, outcome, wait };
  }

  it('continues while the node is live', async () => {
    const { node, outcome, wait } = startUpload();
    await wait(3 * responseTimeoutMs);
    node.respond();
    expect(await outcome).toEqual({});
  });

  it('continues after a check that was refused', async () => {
    const { node, outcome, wait } = startUpload();
    node.isRefusing = true;
    await wait(2 * quietMs);
    node.isRefusing = false;
    await wait(responseTimeoutMs);
    node.respond();
    expect(await outcome).toEqual({});
  });

  it('fails if the checks are refused for as long as a response may take', async () => {
    const { node, outcome, wait } = startUpload();
    node.isRefusing = true;
    await wait(quietMs + responseTimeoutMs);
    expect(await outcome).toContain('no response within 20 s');
  });

  it('is repeated if its connection breaks late', async () => {
    const { client, node, outcome, wait } = startUpload();
    // A client retries only in a cluster that has responded before.
    await client.call(api.listNodes, {});
    await wait(3 * responseTimeoutMs);
    node.reset();
    await wait(quietMs);
    node.respond();
    expect(await outcome).toEqual({});
  });

  it('fails soon after the node has stopped responding', async () => {
    const { node, outcome, wait } = startUpload();
    node.isLive = false;
    await wait(quietMs + responseTimeoutMs);
    expect(await outcome).toContain('no response within 20 s');
  });

  it('has a limit, in case only its own connection is broken', async () => {
    const { outcome, wait } = startUpload();
    await wait(uploadTimeoutMs);
    expect(await outcome).toContain('no response within 900 s');
  });
});

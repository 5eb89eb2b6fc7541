import { limits } from '@das/contracts';
import { toTarget } from './pool/targets.js';
import { decodeThrown, encodeValue } from './pool/values.js';
import { type Outcome, inlineValue, loadValue } from './pool/wire.js';
import { createMap } from './pool/worker.js';
import { Retry, readPause } from './retry.js';

it.each([
  [{}, undefined],
  [{ after: 1.5 }, 1_500],
  [{ after: 0, pause: true }, { pauseMs: 0 }],
  [{ pause: true }, { pauseMs: null }],
  [{ after: limits.retryAfterMsMax / 1_000 }, limits.retryAfterMsMax],
])('tells the worker of %j', (options, wish) => {
  expect(Reflect.get(new Retry('429', options), Symbol.for('das-node.retry'))).toEqual(wish);
});

it.each([-1, Number.NaN, '30', limits.retryAfterMsMax / 1_000 + 1])('refuses the time %p', (after) => {
  expect(() => new Retry('429', { after: after as number })).toThrow('after must be a number of seconds');
});

describe('a call without retries', () => {
  function runCall(thrown: Error): Promise<unknown> {
    const context = { poolSession: { retries: 0 } };
    const map = createMap(
      { attempt: 1, context, startUp: (load) => load(), put: jest.fn(), object: jest.fn() },
      { folder: '/' },
      async () => toTarget({ send: () => Promise.reject(thrown) }),
    );
    return map({ name: 'send', ...inlineValue(encodeValue([], 'arguments')) });
  }

  it('passes a pause on to the cluster, with the limit that can end the call', async () => {
    const thrown = await runCall(new Retry('429', { after: 30, pause: true })).catch((error: unknown) => error);
    expect(thrown).toMatchObject({ name: 'Retry', message: expect.stringContaining(`${limits.pausesMax} pauses`) });
    expect(readPause(thrown)).toEqual({ pauseMs: 30_000 });
  });

  it('gives its caller any other `Retry`', async () => {
    const outcome = await runCall(new Retry('429', { after: 30 }));
    const error = decodeThrown(await loadValue(outcome as Outcome, jest.fn()));
    expect(error).toBeInstanceOf(Retry);
    expect(error).toMatchObject({ message: '429', after: 30 });
  });
});

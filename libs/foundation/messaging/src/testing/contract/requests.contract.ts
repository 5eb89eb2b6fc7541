import { Fault } from '@das/contracts';
import { decodeJson } from '../../codec.js';
import { parseProblem } from '../../rpc.js';
import { type Bench, bytes, collector, getFaultCode, message, decodePayload } from './tools.contract.js';

/** The contract tests for requests. A request gets one reply, or a fault with the reason. */
export function requestsContract(bench: Bench): void {
  it('replies to a request with the result of the handler', async () => {
    const caller = await bench().connect();
    const responder = await bench().connect();
    await responder.subscribe('r.echo', {}, async (received, wantsReply) => ({
      payload: bytes(`${decodePayload(received)}!${String(wantsReply)}`),
      bodyBytes: 2,
      headers: { 'das-next': 'ü 1' },
    }));
    const reply = await caller.request(message('r.echo', 'hé'), { timeoutMs: 60_000 });
    expect(decodePayload(reply)).toBe('hé!true');
    expect(reply.bodyBytes).toBe(2);
    expect(reply.headers).toEqual({ 'das-next': 'ü 1' });
  });

  it('assigns the replies to many concurrent requests correctly', async () => {
    const caller = await bench().connect();
    const responder = await bench().connect();
    await responder.subscribe('r.many', {}, async (received) => ({ payload: received.payload }));
    const texts = Array.from({ length: 300 }, (_, n) => `n${n}`);
    const replies = await Promise.all(texts.map((t) => caller.request(message('r.many', t), { timeoutMs: 60_000 })));
    expect(replies.map(decodePayload)).toEqual(texts);
  });

  it('has received all that the server had for it after a flush', async () => {
    const bus = await bench().connect();
    const received = collector();
    await bus.subscribe('r.earlier', {}, received.handler);
    await bus.publish(message('r.earlier', 'x'.repeat(500_000)));
    await bus.flush();
    expect(received.got).toHaveLength(1);
  });

  it('fails at once if there is no subscriber', async () => {
    const caller = await bench().connect();
    // The timeout is much longer than the time limit of the test, so the test passes only if the fault arrives at once.
    expect(await getFaultCode(caller.request(message('r.nobody', ''), { timeoutMs: 600_000 }))).toBe(
      'SERVICE_UNAVAILABLE',
    );
  });

  it('fails when the timeout of the request expires', async () => {
    const caller = await bench().connect();
    const responder = await bench().connect();
    let release: () => void = () => undefined;
    await responder.subscribe('r.slow', {}, () => new Promise((resolve) => (release = () => resolve(undefined))));
    expect(await getFaultCode(caller.request(message('r.slow', ''), { timeoutMs: 30 }))).toBe('REQUEST_TIMEOUT');
    release();
  });

  it('sends an error reply if the handler rejects: the code of the Fault or INTERNAL, and never a stack', async () => {
    const caller = await bench().connect();
    const responder = await bench().connect();
    await responder.subscribe('r.fault', {}, () =>
      Promise.reject(new Fault('JOB_NOT_FOUND', 'no job x', { field: 'job', expected: 'an id', hint: 'das jobs' })),
    );
    await responder.subscribe('r.bug', {}, () => Promise.reject(new TypeError('oops')));
    const fault = parseProblem(
      decodeJson((await caller.request(message('r.fault', ''), { timeoutMs: 60_000 })).payload),
    );
    expect(fault).toMatchObject({
      code: 'JOB_NOT_FOUND',
      message: 'no job x',
      hint: 'das jobs',
      details: { field: 'job', expected: 'an id' },
    });
    const bug = await caller.request(message('r.bug', ''), { timeoutMs: 60_000 });
    expect(bug.headers?.['das-error']).toBe('INTERNAL');
    expect(decodePayload(bug)).not.toContain('at ');
  });
}

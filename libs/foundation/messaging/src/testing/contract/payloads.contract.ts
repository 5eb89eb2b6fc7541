import { limits } from '@das/contracts';
import { decodeBody, encodeJson } from '../../codec.js';
import { type Bench, getFaultCode, collector, message, decodePayload } from './tools.contract.js';

/** The contract tests for the size limits of payloads, and for raw bytes. */
export function payloadsContract(bench: Bench): void {
  it('rejects a message beyond the size limit before it is sent, and still works afterwards', async () => {
    const caller = await bench().connect();
    const responder = await bench().connect();
    const seen = collector();
    await responder.subscribe('r.large', {}, async (received) => {
      await seen.handler(received);
      return { payload: new Uint8Array(Number(decodePayload(received))) };
    });
    const tooLarge = { subject: 'r.large', envelope: {}, payload: new Uint8Array(limits.payloadBytesMax + 1) };
    expect(await getFaultCode(caller.request(tooLarge, { timeoutMs: 60_000 }))).toBe('PAYLOAD_TOO_LARGE');
    expect(await getFaultCode(caller.publish(tooLarge))).toBe('PAYLOAD_TOO_LARGE');
    const reply = await caller.request(message('r.large', String(limits.payloadBytesMax + 1)), { timeoutMs: 60_000 });
    expect(reply.headers?.['das-error']).toBe('PAYLOAD_TOO_LARGE');
    const most = await caller.request(message('r.large', String(limits.payloadBytesMax)), { timeoutMs: 60_000 });
    expect(most.payload.byteLength).toBe(limits.payloadBytesMax);
    expect(seen.got).toHaveLength(2);
  });

  it('includes the headers in the size limit', async () => {
    const caller = await bench().connect();
    const subscriber = await bench().connect();
    const seen = collector();
    await subscriber.subscribe('r.exact', {}, seen.handler);
    const fits = { subject: 'r.exact', envelope: {}, payload: new Uint8Array(limits.payloadBytesMax) };
    await caller.publish(fits);
    await seen.until(1);
    expect(await getFaultCode(caller.publish({ ...fits, envelope: { id: 'i' } }))).toBe('PAYLOAD_TOO_LARGE');
  });

  it('replaces control characters in the headers of requests and replies', async () => {
    const caller = await bench().connect();
    const responder = await bench().connect();
    const hostile = 'a\r\nb\u0000c\u001bd\u0085e\uffff€';
    await responder.subscribe('r.control', {}, async ({ envelope, headers }) => ({
      payload: Buffer.from(`${envelope.epoch}|${headers?.['x-note']}`),
      headers: { 'x-note': hostile },
    }));
    const sent = { ...message('r.control', '', { epoch: hostile }), headers: { 'x-note': hostile } };
    const reply = await caller.request(sent, { timeoutMs: 60_000 });
    expect(decodePayload(reply)).toBe('a b c d e €|a b c d e €');
    expect(reply.headers).toEqual({ 'x-note': 'a b c d e €' });
  });

  it('transfers a mebibyte with all byte values in both directions', async () => {
    const caller = await bench().connect();
    const responder = await bench().connect();
    await responder.subscribe('r.raw', {}, async (received) => ({ payload: received.payload }));
    const payload = Uint8Array.from({ length: limits.pageBytesMax }, (_, n) => (n * 31) % 256);
    const reply = await caller.request({ subject: 'r.raw', envelope: {}, payload }, { timeoutMs: 60_000 });
    expect(Buffer.compare(Buffer.from(reply.payload), Buffer.from(payload))).toBe(0);
  });

  it('transfers raw bytes next to a body in both directions, and includes them in the size limit', async () => {
    const caller = await bench().connect();
    const responder = await bench().connect();
    await responder.subscribe('r.both', {}, async (received) => {
      const { body, raw } = decodeBody(received);
      return { payload: encodeJson({ received: body }), raw: Buffer.concat([raw, raw]) };
    });
    const request = (raw: Uint8Array) => ({ subject: 'r.both', envelope: {}, payload: encodeJson({ n: 1 }), raw });
    const { body, raw } = decodeBody(await caller.request(request(Buffer.from('ab')), { timeoutMs: 60_000 }));
    expect(body).toEqual({ received: { n: 1 } });
    expect(Buffer.from(raw).toString()).toBe('abab');
    const tooLarge = request(new Uint8Array(limits.payloadBytesMax));
    expect(await getFaultCode(caller.request(tooLarge, { timeoutMs: 60_000 }))).toBe('PAYLOAD_TOO_LARGE');
  });
}

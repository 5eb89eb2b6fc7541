import { type Bench, bytes, collector, message, decodePayload } from './tools.contract.js';

/** The contract tests for delivery: messages arrive complete, at the right subscribers and in order. */
export function deliveryContract(bench: Bench): void {
  it('delivers a message unchanged to every subscriber without a queue', async () => {
    const sender = await bench().connect();
    const one = await bench().connect();
    const two = await bench().connect();
    const first = collector();
    const second = collector();
    await one.subscribe('t.all', {}, first.handler);
    await two.subscribe('t.all', {}, second.handler);
    const envelope = {
      id: 'i-1',
      type: 't.all',
      from: 'n1/test',
      sentAt: 1_700_000_000_123,
      epoch: 'e',
      seq: 7,
      traceparent: '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01',
    };
    const sent = {
      subject: 't.all',
      envelope,
      payload: bytes('{"größe":"Ä€😀"}\u0000\u00ff'),
      bodyBytes: 3,
      headers: { 'x-note': 'größe €😀' },
    };
    await sender.publish(sent);
    for (const to of [first, second]) {
      const [received] = await to.until(1);
      expect(received).toMatchObject({
        subject: 't.all',
        envelope,
        bodyBytes: 3,
        headers: { 'x-note': 'größe €😀' },
      });
      expect(Buffer.from(received?.payload ?? [])).toEqual(Buffer.from(sent.payload));
    }
  });

  it('matches one token with *, and one or more tokens with > at the end', async () => {
    const sender = await bench().connect();
    const subscriber = await bench().connect();
    const star = collector();
    const rest = collector();
    await subscriber.subscribe('w.*.c', {}, star.handler);
    await subscriber.subscribe('w.>', {}, rest.handler);
    for (const subject of ['w.b.c', 'w.b', 'w', 'w.b.c.d', 'w.x.c']) await sender.publish(message(subject, subject));
    await rest.until(4);
    expect(rest.got.map((m) => m.subject)).toEqual(['w.b.c', 'w.b', 'w.b.c.d', 'w.x.c']);
    expect(star.got.map((m) => m.subject)).toEqual(['w.b.c', 'w.x.c']);
  });

  it('delivers each message of a queue to exactly one member, and some messages to every member', async () => {
    const sender = await bench().connect();
    const members = await Promise.all([bench().connect(), bench().connect(), bench().connect()]);
    const counts = members.map(() => 0);
    for (const [at, member] of members.entries()) {
      await member.subscribe('q.work', { queue: 'workers' }, async (received) => {
        counts[at] = (counts[at] ?? 0) + 1;
        return { payload: received.payload };
      });
    }
    const other = collector();
    await sender.subscribe('q.work', { queue: 'watchers' }, other.handler);
    const texts = Array.from({ length: 200 }, (_, n) => String(n));
    for (const n of texts) await sender.publish(message('q.work', n));
    await other.until(texts.length);
    for (const member of members) await member.request(message('q.work', 'end'), { timeoutMs: 60_000 });
    await other.until(texts.length + members.length);
    // `close` waits for running handlers. So after `close`, the counts are complete.
    await Promise.all(members.map((member) => member.close()));
    expect(counts.reduce((sum, count) => sum + count, 0)).toBe(texts.length + members.length);
    expect(Math.min(...counts)).toBeGreaterThan(0);
  });
}

/** The contract tests for the order of the messages of one sender. */
export function orderContract(bench: Bench): void {
  it('keeps the order of one sender on one subject', async () => {
    const sender = await bench().connect();
    const subscriber = await bench().connect();
    const seen = collector();
    await subscriber.subscribe('o.s', {}, seen.handler);
    const texts = Array.from({ length: 1_000 }, (_, n) => String(n));
    for (const text of texts) void sender.publish(message('o.s', text));
    expect((await seen.until(texts.length)).map(decodePayload)).toEqual(texts);
  });

  it('keeps the subscriptions of one connection to the same subject apart', async () => {
    const bus = await bench().connect();
    const closed = collector();
    const kept = collector();
    const one = collector();
    const two = collector();
    const first = await bus.subscribe('o.same', {}, closed.handler);
    await bus.subscribe('o.same', {}, kept.handler);
    for (const member of [one, two]) await bus.subscribe('o.same', { queue: 'q' }, member.handler);
    await first.close();
    for (let sent = 0; sent < 100; sent += 1) await bus.publish(message('o.same', ''));
    await Promise.all([kept.until(100), one.until(1), two.until(1)]);
    await bus.close();
    expect(closed.got.length).toBe(0);
    expect(kept.got.length).toBe(100);
    expect(one.got.length + two.got.length).toBe(100);
  });

  it('runs no handler before publish has returned to the sender', async () => {
    const bus = await bench().connect();
    const seen = collector();
    await bus.subscribe('o.self', {}, seen.handler);
    const publishing = bus.publish(message('o.self', 'x'));
    expect(seen.got).toHaveLength(0);
    await publishing;
    await seen.until(1);
  });
}

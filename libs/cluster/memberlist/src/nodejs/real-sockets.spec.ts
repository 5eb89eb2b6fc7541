import type { Delegates } from '../delegates.js';
import type { Memberlist } from '../memberlist.js';
import { startNode as start, stopNodes } from '../testing/start-node.fixture.js';

afterEach(stopNodes);

const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString();
const bytes = (word: string): Uint8Array => Uint8Array.from(Buffer.from(word));

const getAddress = (node: Memberlist): string => `127.0.0.1:${node.self.port}`;

/** Waits until a condition is true. The condition is checked whenever a delegate is called. */
class Signal {
  #waiting: { readonly holds: () => boolean; readonly resolve: () => void }[] = [];

  readonly check = (): void => {
    const met = this.#waiting.filter(({ holds }) => holds());
    this.#waiting = this.#waiting.filter((waiter) => !met.includes(waiter));
    for (const { resolve } of met) resolve();
  };

  until(holds: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      this.#waiting.push({ holds, resolve });
      this.check();
    });
  }

  get delegates(): Delegates {
    const { check } = this;
    return {
      onJoin: check,
      onLeave: check,
      onUpdate: check,
      onSuspect: check,
      onRefute: check,
      notifyMessage: check,
      onPing: check,
    };
  }
}

describe('three nodes on sockets of this host', () => {
  const key = Uint8Array.from({ length: 32 }, (_, i) => i);

  it.each([
    ['plain', {}],
    ['encrypted and labelled', { secretKey: key, label: 'blue' }],
  ])('join, exchange user messages and state, update, ping and leave: %s', async (_, options) => {
    const signal = new Signal();
    const received: string[] = [];
    const states: string[] = [];
    let meta = 'one';
    const a = await start(
      { name: 'a', ...options },
      {
        ...signal.delegates,
        notifyMessage: (payload) => {
          received.push(text(payload));
          signal.check();
        },
        mergeRemoteState: (payload) => states.push(text(payload)),
      },
    );
    const b = await start(
      { name: 'b', ...options },
      { ...signal.delegates, nodeMeta: () => bytes(meta), localState: () => bytes('state of b') },
    );
    const c = await start({ name: 'c', ...options }, signal.delegates);
    expect(await b.join([getAddress(a)])).toBe(1);
    expect(await c.join([`a/${getAddress(a)}`])).toBe(1);
    await signal.until(() => [a, b, c].every((node) => node.members.length === 3));
    expect(states).toContain('state of b');

    await b.sendReliable('a', bytes('over a stream'));
    c.sendBestEffort('a', bytes('in a datagram'));
    await signal.until(() => received.length === 2);
    expect(received.sort()).toEqual(['in a datagram', 'over a stream']);

    meta = 'two';
    await b.update(60_000);
    const metaOfB = (node: Memberlist): string => text(node.known.find(({ name }) => name === 'b')?.meta ?? bytes(''));
    await signal.until(() => [a, c].every((node) => metaOfB(node) === 'two'));

    // A busy machine can miss the short timeout of a probe.
    const ping = (): Promise<number> => a.ping('c').catch(ping);
    expect(await ping()).toBeGreaterThanOrEqual(0);
    await c.leave(60_000);
    await signal.until(() => [a, b].every((node) => node.members.length === 2));
    expect(a.known.find(({ name }) => name === 'c')?.state).toBe('left');
  });

  it('detect that a node was stopped without leaving', async () => {
    const signal = new Signal();
    const a = await start({ name: 'a' }, signal.delegates);
    const b = await start({ name: 'b' }, signal.delegates);
    const c = await start({ name: 'c' });
    await b.join([getAddress(a)]);
    await c.join([getAddress(a)]);
    await signal.until(() => [a, b].every((node) => node.members.length === 3));
    await c.shutdown();
    await signal.until(() => [a, b].every((node) => node.known.find(({ name }) => name === 'c')?.state === 'dead'));
    expect(a.members.map(({ name }) => name).sort()).toEqual(['a', 'b']);
  });

  it('suspect no member after a suspension of their own process', async () => {
    const signal = new Signal();
    const received: string[] = [];
    const recordEvents = (name: string): Delegates => ({
      ...signal.delegates,
      onSuspect: (member) => received.push(`${name} suspects ${member.name}`),
      onNote: ({ code }) => {
        if (code === 'paused') received.push(`${name} paused`);
        signal.check();
      },
    });
    const a = await start({ name: 'a' }, recordEvents('a'));
    const b = await start({ name: 'b' }, recordEvents('b'));
    await b.join([getAddress(a)]);
    await signal.until(() => a.members.length === 2);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 700);
    await signal.until(() => received.length >= 2);
    expect(a.healthScore + b.healthScore).toBeGreaterThan(0);
    // The health of both nodes recovers when their probes are acknowledged. Neither node has suspected the other one.
    let probes = 0;
    await signal.until(() => probes++ > 5 && a.healthScore + b.healthScore === 0);
    expect(received.filter((line) => line.includes('suspects'))).toEqual([]);
  });

  it('reject a node with another key, and report it', async () => {
    const notes: string[] = [];
    const a = await start({ name: 'a', secretKey: key }, { onNote: ({ code }) => notes.push(code) });
    const b = await start({ name: 'b', secretKey: key.slice(0, 16) });
    await expect(b.join([getAddress(a)])).rejects.toMatchObject({ code: 'JOIN_FAILED' });
    expect(notes).toContain('wire.decrypt');
    expect(a.members.length).toBe(1);
    expect(b.members.length).toBe(1);
  });
});

describe('the sockets', () => {
  it('are free as soon as shutdown resolves', async () => {
    const first = await start({ name: 'a' });
    const { port } = first.self;
    await first.shutdown();
    const second = await start({ name: 'b', bindPort: port });
    expect(second.self.port).toBe(port);
  });

  it('cannot be opened while another node uses the port', async () => {
    const a = await start({ name: 'a' });
    await expect(start({ name: 'b', bindPort: a.self.port })).rejects.toMatchObject({ code: 'ADDRESS_IN_USE' });
  });

  it('report a refused connection', async () => {
    const a = await start({ name: 'a' });
    const b = await start({ name: 'b' });
    const closedAddress = getAddress(b);
    await b.shutdown();
    await expect(a.join([closedAddress])).rejects.toThrow(/ECONNREFUSED/);
    await expect(a.join(['no.such.host.invalid:1'])).rejects.toMatchObject({ code: 'JOIN_FAILED' });
  });

  it('are not opened for an invalid configuration, and the error contains all problems', async () => {
    const wrong = start({ name: '', protocolVersion: 6, secretKey: new Uint8Array(5), label: 'x'.repeat(256) });
    await expect(wrong).rejects.toThrow(/protocolVersion is 6.*name.*label.*secretKey/);
  });
});

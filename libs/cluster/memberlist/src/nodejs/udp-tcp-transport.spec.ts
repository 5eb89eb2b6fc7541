import { createServer } from 'node:net';
import { EventEmitter, once } from 'node:events';
import os from 'node:os';
import { formatIp, parseIp } from '../core/address.js';
import type { Delegates } from '../delegates.js';
import { getAdvertisedAddress, isPublic } from './interfaces.js';
import { startNode, stopNodes } from '../testing/start-node.fixture.js';
import { UdpTcpTransport } from './udp-tcp-transport.js';

afterEach(stopNodes);

/** Returns whether this host supports IPv6. Some containers do not. */
async function hasIpv6(): Promise<boolean> {
  const server = createServer();
  const bound = await new Promise<boolean>((resolve) => {
    server.once('error', () => resolve(false));
    server.listen({ host: '::1', port: 0 }, () => resolve(true));
  });
  if (bound) await new Promise((closed) => server.close(closed));
  return bound;
}

describe('a node on sockets', () => {
  it('joins over IPv6 if the host supports it, and reports an error otherwise', async () => {
    const starting = startNode({ name: 'a', bindAddr: '::1' });
    if (!(await hasIpv6())) {
      await expect(starting).rejects.toMatchObject({ code: 'ADDRESS_IN_USE', message: expect.stringContaining('::1') });
      return;
    }
    const a = await starting;
    const b = await startNode({ name: 'b', bindAddr: '::1' });
    expect(await b.join([`a/[::1]:${a.self.port}`])).toBe(1);
    expect([a, b].map(({ members }) => members.length)).toEqual([2, 2]);
    expect(await a.ping('b')).toBeLessThan(1_000);
  });

  it('exchanges datagrams between an IPv4 address and all addresses of an IPv6 host', async () => {
    const datagramsOnly = { disableTcpPings: true, pushPullIntervalMs: 0, advertiseAddr: '127.0.0.1' };
    const dual = { ...datagramsOnly, bindAddr: '::' };
    if (!(await hasIpv6())) {
      const expected = { code: 'ADDRESS_IN_USE', message: expect.stringContaining('cannot listen on :::') };
      await expect(startNode({ name: 'a', ...dual })).rejects.toMatchObject(expected);
      return;
    }
    let meta = 'one';
    const seen = new EventEmitter();
    const emitEvents = (self: string): Delegates => ({
      nodeMeta: () => Buffer.from(meta),
      onPing: ({ name }) => seen.emit(`${self} probed ${name}`),
      onUpdate: ({ name }) => seen.emit(`${self} updated ${name}`),
    });
    const a = await startNode({ name: 'a', ...dual }, emitEvents('a'));
    const b = await startNode({ name: 'b', ...datagramsOnly, bindAddr: '127.0.0.1' }, emitEvents('b'));
    const both = (what: string): Promise<unknown> =>
      Promise.all([once(seen, `a ${what} b`), once(seen, `b ${what} a`)]);
    expect(await b.join([`127.0.0.1:${a.self.port}`])).toBe(1);
    await both('probed');
    meta = 'two';
    const updated = both('updated');
    await Promise.all([a.update(5_000), b.update(5_000), updated]);
    expect([await a.ping('b'), await b.ping('a')].every((ms) => ms < 1_000)).toBe(true);
    expect(formatIp(a.self.addr)).toBe('127.0.0.1');
  });

  it('reports the IPv4 address of a peer on an IPv6 socket', async () => {
    if (!(await hasIpv6())) {
      await expect(UdpTcpTransport.bind({ bindAddr: '::', bindPort: 0 })).rejects.toThrow(/::/);
      return;
    }
    const ports = { bindPort: 0, advertiseAddr: '127.0.0.1' };
    const dual = await UdpTcpTransport.bind({ ...ports, bindAddr: '::' });
    const v4 = await UdpTcpTransport.bind({ ...ports, bindAddr: '127.0.0.1' });
    const sender = new Promise((resolve) => {
      dual.listen({
        onPacket: (_, from) => resolve(from),
        stream: () => ({ onData: () => undefined, onClosed: () => undefined }),
        onProblem: resolve,
      });
    });
    v4.sendPacket(dual.address, Uint8Array.of(1));
    expect(await sender.finally(() => Promise.all([dual.close(), v4.close()]))).toEqual(v4.address);
  });

  it('announces the configured address instead of the bound one', async () => {
    const a = await startNode({ name: 'a', bindAddr: '127.0.0.1', advertiseAddr: '127.0.1.100', advertisePort: 23 });
    const b = await startNode({ name: 'b', bindAddr: '127.0.0.1', advertiseAddr: '127.0.0.1' });
    expect(formatIp(a.self.addr)).toBe('127.0.1.100');
    expect(a.self.port).toBe(23);
    expect(await a.join([`127.0.0.1:${b.self.port}`])).toBe(1);
    const seen = b.members.find(({ name }) => name === 'a');
    expect(seen && [formatIp(seen.addr), seen.port]).toEqual(['127.0.1.100', 23]);
  });

  it('rejects an invalid address to announce, and leaves no socket open', async () => {
    const wrong = { bindAddr: '127.0.0.1', advertiseAddr: 'host.example' };
    await expect(startNode({ name: 'a', ...wrong })).rejects.toMatchObject({ code: 'CONFIG_INVALID' });
    const open = (): number => process.getActiveResourcesInfo().filter((kind) => /TCP|UDP/.test(kind)).length;
    const before = open();
    await expect(UdpTcpTransport.bind({ ...wrong, bindPort: 0 })).rejects.toThrow(/not an IP address: "host.example"/);
    expect(open()).toBe(before);
  });
});

describe('the advertised address', () => {
  it('is the configured one, or else the bound one, or else an address of this host', () => {
    const of = (options: object): string => {
      const { addr, port } = getAdvertisedAddress({ bindAddr: '10.1.1.1', bindPort: 0, ...options }, 7);
      return `${formatIp(addr)} ${port}`;
    };
    expect(of({})).toBe('10.1.1.1 7');
    expect(of({ advertiseAddr: '192.0.2.1' })).toBe('192.0.2.1 7');
    expect(of({ advertiseAddr: '192.0.2.1', advertisePort: 9 })).toBe('192.0.2.1 9');
    expect(of({ advertisePort: 9 })).toBe('10.1.1.1 7');
    for (const bindAddr of ['0.0.0.0', '::', '0:0:0:0:0:0:0:0', '::ffff:0.0.0.0']) {
      expect(of({ bindAddr })).toMatch(/^(?!0\.)\d+\.\d+\.\d+\.\d+ 7$/);
    }
  });

  it('is an IPv6 address only if the host has no other one and the node listens on it', () => {
    const entry = { netmask: '', mac: '', cidr: null, internal: false, family: 'IPv6' as const };
    const eth0 = ['fe80::1', '2001:db8::1', 'fd00::1'].map((address, i) => ({
      ...entry,
      address,
      scopeid: i === 0 ? 2 : 0,
    }));
    const spy = jest.spyOn(os, 'networkInterfaces').mockReturnValue({ eth0 });
    const listen = (bindAddr: string): string => formatIp(getAdvertisedAddress({ bindAddr, bindPort: 0 }, 7).addr);
    const announced = ['::', '0.0.0.0', '::ffff:0.0.0.0'].map(listen);
    spy.mockRestore();
    expect(announced).toEqual(['fd00:0:0:0:0:0:0:1', '127.0.0.1', '127.0.0.1']);
  });

  it.each([
    ['127.0.0.1', false],
    ['10.9.9.9', false],
    ['172.31.0.1', false],
    ['172.32.0.1', true],
    ['fd00::1', false],
    ['2001:db8::1', true],
    ['8.8.8.8', true],
  ])('%s is public: %p', (ip, expected) => {
    expect(isPublic(parseIp(ip) ?? new Uint8Array(0))).toBe(expected);
  });
});

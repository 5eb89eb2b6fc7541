import { formatAddress, formatIp, isAllowed, parseCidr, parseIp, unmapIpv4 } from './address.js';
import { decodeText, encodeText } from './codec/utf8.js';
import { findConfigProblems, lanConfig } from './config.js';
import { parseJoinAddress } from './join-address.js';
import { createRng } from './random.js';
import { type Versioned, isInvalidVersion, findVersionProblem } from './versions.js';

describe('IP addresses', () => {
  it('are parsed and formatted', () => {
    for (const text of ['127.0.0.1', '1:2:3:4:5:6:7:8'])
      expect(formatIp(parseIp(text) ?? new Uint8Array(0))).toBe(text);
    expect(parseIp('::ffff:10.0.0.1')).toHaveLength(16);
    expect(formatIp(parseIp('::ffff:10.0.0.1') ?? new Uint8Array(0))).toBe('10.0.0.1');
    expect(unmapIpv4(parseIp('::ffff:10.0.0.1') ?? new Uint8Array(0))).toEqual(Uint8Array.of(10, 0, 0, 1));
    expect(parseIp('1:2:3:4:5:6:10.0.0.1')).toEqual(parseIp('1:2:3:4:5:6:a00:1'));
    expect(formatAddress({ addr: parseIp('::1') ?? new Uint8Array(0), port: 80 })).toBe('[0:0:0:0:0:0:0:1]:80');
    for (const text of [
      '',
      '1.2.3',
      '1.2.3.256',
      '01.2.3.4',
      ':::',
      '1::2::3',
      '1:2:3:4:5:6:7:8:9',
      'g::1',
      '1:2:3:4:5:6:7::8',
      '1.2.3.4::1',
      '1.2.3.4::',
      '1:1.2.3.4::',
      '1.2.3.4:5:6:7:8:9:a',
      '::1.2.3.4:1',
    ]) {
      expect(parseIp(text)).toBeUndefined();
    }
  });

  it('are checked against the allowed networks', () => {
    const networks = ['127.0.0.0/8', '10.1.2.0/23', 'fd00::/7']
      .map((text) => parseCidr(text))
      .filter((cidr) => cidr !== undefined);
    const isAllowedIp = (ip: string): boolean => isAllowed(parseIp(ip) ?? new Uint8Array(0), networks);
    expect(['127.9.9.9', '10.1.3.255', '::ffff:10.1.2.1', 'fc00::1'].map(isAllowedIp)).toEqual([
      true,
      true,
      true,
      true,
    ]);
    expect(['128.0.0.1', '10.1.4.0', '10.1.1.0', '::1'].map(isAllowedIp)).toEqual([false, false, false, false]);
    expect(isAllowed(Uint8Array.of(9, 9, 9, 9), [])).toBe(true);
    for (const text of ['10.0.0.0', '10.0.0.0/33', 'x/8', '10.0.0.0/8/8']) expect(parseCidr(text)).toBeUndefined();
  });

  it.each([
    ['10.0.0.1', '', '10.0.0.1', 7946],
    ['10.0.0.1:80', '', '10.0.0.1', 80],
    ['name/host.example:80', 'name', 'host.example', 80],
    ['::1', '', '::1', 7946],
    ['[::1]', '', '::1', 7946],
    ['[::1]:80', '', '::1', 80],
    ['name/[fd00::1]:80', 'name', 'fd00::1', 80],
  ])('are parsed as join addresses: %s', (text, name, host, port) => {
    expect(parseJoinAddress(text, 7946)).toEqual({ ok: true, value: { name, host, port } });
  });

  it.each(['/host', '', 'name/', 'host:0', 'host:65536', 'host:x', '[::1', ':80'])(
    'are rejected as join addresses if invalid: %j',
    (text) => {
      expect(parseJoinAddress(text, 7946).ok).toBe(false);
    },
  );
});

describe('names', () => {
  it('are decoded and encoded without loss, even if they are not valid UTF-8', () => {
    const samples = [
      [0x61],
      [0xc3, 0xa9],
      [0xe2, 0x82, 0xac],
      [0xf0, 0x9f, 0x98, 0x80],
      [0xff, 0x61, 0x80],
      [0xed, 0xa0, 0x80],
      [0xc0, 0xaf],
      [0xf5, 0x80],
      [0xe2, 0x82],
    ];
    for (const sample of samples) expect([...encodeText(decodeText(Uint8Array.from(sample)))]).toEqual(sample);
    expect(decodeText(encodeText('naïve €😀'))).toBe('naïve €😀');
    const rng = createRng(7);
    for (let i = 0; i < 2_000; i++) {
      const bytes = Array.from({ length: 6 }, () => Math.floor(rng() * 256));
      expect([...encodeText(decodeText(Uint8Array.from(bytes)))]).toEqual(bytes);
    }
  });
});

describe('versions', () => {
  const node = (name: string, min: number, max: number, cur: number, alive = true): Versioned => ({
    name,
    vsn: Uint8Array.of(min, max, cur, min, max, cur),
    alive,
  });
  it('are compatible if all nodes support the versions of all others', () => {
    expect(findVersionProblem([node('a', 0, 255, 0)], [node('b', 1, 5, 2)])).toMatch(
      /Node 'a' protocol version \(0\) is incompatible: \[1, 5\]/,
    );
    expect(findVersionProblem([node('a', 1, 5, 2)], [node('b', 1, 5, 3)])).toBeUndefined();
    expect(findVersionProblem([node('a', 1, 3, 2)], [node('b', 1, 5, 4)])).toMatch(/Node 'b'/);
    expect(findVersionProblem([node('a', 1, 3, 2, false)], [node('b', 1, 5, 4)])).toBeUndefined();
    expect(findVersionProblem([{ name: 'a', vsn: new Uint8Array(0), alive: true }], [node('b', 1, 5, 2)])).toMatch(
      /Node 'a'/,
    );
  });

  it.each([
    ['a current version below the range of the others', [1, 5, 0], [1, 5, 2], 'a'],
    ['a current version above the range of the others', [1, 5, 5], [1, 4, 2], 'a'],
    ['a range that excludes the other node', [3, 5, 4], [1, 5, 2], 'b'],
    ['ranges that do not overlap', [1, 2, 1], [3, 5, 3], 'a'],
    ['ranges that overlap in the current version of both', [1, 3, 2], [2, 5, 2], undefined],
  ] as const)('are checked for the protocol and the delegates, on both sides: %s', (_, mine, theirs, incompatible) => {
    const common = [1, 5, 2] as const;
    for (const part of ['protocol', 'delegate protocol'] as const) {
      const createVersions = (own: readonly number[]): Uint8Array =>
        Uint8Array.from(part === 'protocol' ? [...own, ...common] : [...common, ...own]);
      const a = { name: 'a', vsn: createVersions(mine), alive: true };
      const b = { name: 'b', vsn: createVersions(theirs), alive: true };
      const problems = [findVersionProblem([a], [b]), findVersionProblem([b], [a])];
      if (incompatible === undefined) expect(problems).toEqual([undefined, undefined]);
      else for (const problem of problems) expect(problem).toMatch(new RegExp(`^Node '[ab]' ${part} version`));
      if (incompatible === 'b') expect(problems[0]).toContain("Node 'b'");
    }
  });

  it('include the versions of the delegates', () => {
    const a = { name: 'a', vsn: Uint8Array.of(1, 5, 2, 2, 5, 5), alive: true };
    const b = { name: 'b', vsn: Uint8Array.of(1, 5, 2, 0, 0, 0), alive: true };
    expect(findVersionProblem([a], [b])).toMatch(/Node 'a' delegate protocol version \(5\) is incompatible/);
  });

  it('are invalid if one of them is zero, or if the minimum is above the maximum', () => {
    expect(
      [[0, 5, 2], [1, 0, 2], [3, 2, 2], [1, 5, 2], [1, 5], []].map((vsn) => isInvalidVersion(Uint8Array.from(vsn))),
    ).toEqual([true, true, true, false, false, false]);
  });
});

describe('a configuration', () => {
  it('is rejected with a list of all problems', () => {
    expect(findConfigProblems({ ...lanConfig, name: 'a' })).toEqual([]);
    for (const protocolVersion of [1, 5])
      expect(findConfigProblems({ ...lanConfig, name: 'a', protocolVersion })).toEqual([]);
    expect(
      findConfigProblems({
        ...lanConfig,
        name: '',
        protocolVersion: 6,
        cidrsAllowed: ['x'],
        probeIntervalMs: Number.NaN,
      }),
    ).toHaveLength(4);
  });
});

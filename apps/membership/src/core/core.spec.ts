import { parseLabels } from '@das/contracts';
import * as fc from 'fast-check';
import { DepartedMembers, mustJoin } from './presence.js';
import { type RingKey, planKeys } from './key-ring.js';
import { type MemberFacts, decodeMeta, encodeMeta } from './meta.js';
import { NoteLimiter, lineEveryMs, linesMax } from './note-limiter.js';
import { LocalServices } from './local-services.js';

const services = ['election', 'executor', 'job-splitter', 'membership', 'results-store', 'telemetry'];
const facts = (more: Partial<MemberFacts> = {}): MemberFacts => ({
  version: '0.1.0',
  startedAt: 1_700_000_000_000,
  restUrl: undefined,
  slots: undefined,
  services: [],
  labels: {},
  ...more,
});

describe('the metadata of a member', () => {
  it('is decoded as it was encoded', () => {
    const encoded = facts({ restUrl: 'http://10.0.0.1:8080', slots: 64, services, labels: { zone: 'a', gpu: '' } });
    const { bytes, dropped } = encodeMeta(encoded, 512);
    expect({ dropped, decodeMeta: decodeMeta(bytes) }).toEqual({ dropped: [], decodeMeta: encoded });
    expect(bytes.length).toBeLessThan(160);
  });

  it('fits into 512 bytes with the longest address and the longest labels', () => {
    const { labels } = parseLabels(`k=${'v'.repeat(60)},l=${'w'.repeat(50)}`) as { labels: Record<string, string> };
    const restUrl = `http://${'x'.repeat(293)}`;
    const { bytes, dropped } = encodeMeta(facts({ restUrl, slots: 1_024, services, labels }), 512);
    expect({ dropped, restUrlLength: restUrl.length }).toEqual({ dropped: [], restUrlLength: 300 });
    expect(bytes.length).toBeLessThanOrEqual(512);
  });

  it('omits and reports attributes that do not fit, labels first', () => {
    const labels = { zone: 'a'.repeat(90) };
    expect(encodeMeta(facts({ labels, restUrl: 'http://a' }), 120).dropped).toEqual(['labels']);
    const { bytes, dropped } = encodeMeta(facts({ restUrl: 'é'.repeat(300) }), 512);
    expect({ dropped, decodeMeta: decodeMeta(bytes) }).toEqual({ dropped: ['labels', 'restUrl'], decodeMeta: facts() });
  });

  it('contains the route, shortened if it does not fit, and ignores an invalid one', () => {
    const labels = { zone: 'a' };
    const send = (route: string[]) => decodeMeta(encodeMeta(facts({ route, labels }), 512).bytes);
    expect(send(['login', 'node-1'])?.route).toEqual(['login', 'node-1']);
    expect(send(['login', ...Array<string>(10).fill('x'.repeat(60))])).toMatchObject({ route: ['login', '…'], labels });
    for (const route of [['\u001b[2J'], ['x'.repeat(65)], Array<string>(33).fill('x')])
      expect(send(route)).toEqual(facts({ labels }));
  });

  it('is undefined for arbitrary bytes, which never cause an exception', () =>
    fc.assert(
      fc.property(
        fc.oneof(
          fc.uint8Array({ maxLength: 512 }),
          fc.json().map((text) => new TextEncoder().encode(text)),
        ),
        (bytes) => {
          expect(decodeMeta(bytes)).toBeUndefined();
        },
      ),
    ));

  it.each([
    ['a wrong type', { f: 'das1', v: 1, t: 2 }, undefined],
    ['no start', { f: 'das1', v: '1' }, undefined],
    ['a long version', { f: 'das1', v: 'x'.repeat(61), t: 2 }, undefined],
    [
      'unknown services',
      { f: 'das1', v: '1', t: 2, s: 'mZZmx' },
      facts({ version: '1', startedAt: 2, services: ['membership', 'executor'] }),
    ],
    [
      'odd labels',
      { f: 'das1', v: '1', t: 2, l: { a: 1, b: 'c' } },
      facts({ version: '1', startedAt: 2, labels: { b: 'c' } }),
    ],
    ['odd numbers', { f: 'das1', v: '1', t: 2, n: -1, u: 5 }, facts({ version: '1', startedAt: 2 })],
  ])('is validated: %s', (_what, given, expected) => {
    expect(decodeMeta(new TextEncoder().encode(JSON.stringify(given)))).toEqual(expected);
  });
});

describe('the local services', () => {
  it('are listed until they have been silent for the timeout', () => {
    const own = new LocalServices('membership', 15_000);
    own.markSeen('executor', 0);
    own.markSeen('telemetry', 5_000);
    expect(own.listNames(15_000)).toEqual(['executor', 'membership', 'telemetry']);
    expect(own.listNames(15_001)).toEqual(['membership', 'telemetry']);
    expect(own.listNames(100_000)).toEqual(['membership']);
  });

  it('do not expire while NATS is unavailable, and have a full timeout after the reconnect', () => {
    const own = new LocalServices('membership', 15_000);
    own.markSeen('executor', 0);
    own.setConnected(false, 10_000);
    expect(own.listNames(90_000)).toContain('executor');
    own.setConnected(true, 90_000);
    expect(own.listNames(105_000)).toContain('executor');
    expect(own.listNames(105_001)).not.toContain('executor');
  });

  it('are limited in number', () => {
    const own = new LocalServices('membership', 15_000, 3);
    for (let i = 0; i < 10; i += 1) own.markSeen(`s${i}`, 0);
    expect(own.listNames(1)).toHaveLength(4);
  });
});

describe('departed members', () => {
  it('are kept for a limited time and up to a limited number', () => {
    const departed = new DepartedMembers<{ name: string }>(600_000, 3);
    for (let i = 0; i < 5; i += 1) departed.recordDeparture({ name: `n${i}` }, i);
    expect(departed.list(10).map(({ name }) => name)).toEqual(['n2', 'n3', 'n4']);
    departed.recordReturn('n3');
    departed.recordDeparture({ name: 'n2' }, 1_000);
    expect(departed.list(600_004).map(({ name }) => name)).toEqual(['n4', 'n2']);
    expect(departed.list(600_005).map(({ name }) => name)).toEqual(['n2']);
    expect(departed.list(700_000)).toEqual([]);
  });
});

describe('the limiter of log lines', () => {
  it('allows the first line, then one every 10 s with the number of suppressed ones', () => {
    const limiter = new NoteLimiter();
    expect(limiter.take('label', 'a', 0)).toBe(0);
    for (let i = 1; i <= 7; i += 1) expect(limiter.take('label', 'a', i)).toBeUndefined();
    expect(limiter.take('label', 'b', 8)).toBe(0);
    expect(limiter.take('decrypt', 'a', 8)).toBe(0);
    expect(limiter.take('label', 'a', lineEveryMs)).toBe(7);
    expect(limiter.take('label', 'a', 2 * lineEveryMs)).toBe(0);
  });

  it('removes the oldest entry if there are too many', () => {
    const limiter = new NoteLimiter();
    for (let i = 0; i <= linesMax; i += 1) limiter.take('label', `peer ${i}`, 0);
    expect(limiter.take('label', 'peer 1', 1)).toBeUndefined();
    expect(limiter.take('label', 'peer 0', 1)).toBe(0);
  });
});

describe('an announced node', () => {
  const presence = { address: '10.0.0.2:1', startedAt: 5 };
  const known = { state: 'alive', address: '10.0.0.2:1', startedAt: 5 } as const;
  it.each([
    [true, 'gossip does not know it', undefined],
    [false, 'gossip knows it', known],
    [false, 'it is suspect, which gossip resolves itself', { ...known, state: 'suspect' as const }],
    [false, 'its start time is unknown', { ...known, startedAt: undefined }],
    [true, 'gossip considers it dead', { ...known, state: 'dead' as const }],
    [true, 'gossip knows that it has left', { ...known, state: 'left' as const }],
    [true, 'it has restarted', { ...known, startedAt: 4 }],
    [false, 'another address uses its name', { ...known, address: '10.0.0.9:1' }],
    [
      true,
      'a suspect member at another address uses its name',
      { ...known, address: '10.0.0.9:1', state: 'suspect' as const },
    ],
  ])('must be joined: %s, because %s', (expected, _reason, member) =>
    expect(mustJoin(presence, member)).toBe(expected),
  );
});

describe('a step of a key rotation', () => {
  const key = (name: string): RingKey => ({ text: name, fingerprint: `#${name}` });
  const a = key('a');
  const b = key('b');
  const c = key('c');
  const after = (ring: RingKey[], action: 'install' | 'use' | 'remove', one: RingKey, max = 4): string => {
    const plan = planKeys(ring, action, one, max);
    return plan.outcome === 'refused' ? 'refused' : `${plan.outcome} ${plan.keys.map(({ text }) => text).join('')}`;
  };
  it.each([
    ['install', [a], b, 'done ab'],
    ['install', [a, b], b, 'unchanged ab'],
    ['install', [], a, 'refused'],
    ['use', [a, b, c], c, 'done cab'],
    ['use', [a, b], a, 'unchanged ab'],
    ['use', [a], b, 'refused'],
    ['remove', [a, b, c], b, 'done ac'],
    ['remove', [a, b], c, 'unchanged ab'],
    ['remove', [a, b], a, 'refused'],
    ['remove', [a], a, 'refused'],
  ] as const)('%s', (action, ring, one, expected) => {
    expect(after([...ring], action, one)).toBe(expected);
  });

  it('accepts the fingerprint of an installed key', () => {
    const named = { text: '#b', fingerprint: '#b' };
    expect(after([a, b], 'use', named)).toBe('done ba');
    expect(after([a, b], 'remove', named)).toBe('done a');
  });

  it('limits the number of keys, and does not change them if it only lists them', () => {
    expect(after([a, b], 'install', c, 2)).toBe('refused');
    expect(planKeys([a], 'list', b, 4)).toEqual({ outcome: 'unchanged', keys: [a] });
  });

  it('never removes the primary key, and changes nothing when repeated', () =>
    fc.assert(
      fc.property(
        fc.array(fc.tuple(fc.constantFrom('install', 'use', 'remove'), fc.constantFrom(a, b, c))),
        (steps) => {
          let ring: readonly RingKey[] = [a];
          for (const [action, one] of steps) {
            const plan = planKeys(ring, action, one, 4);
            if (plan.outcome === 'refused') continue;
            if (action === 'remove') expect(plan.keys[0]).toBe(ring[0]);
            ring = plan.keys;
            expect(ring.length).toBeGreaterThan(0);
            expect(new Set(ring).size).toBe(ring.length);
            expect(planKeys(ring, action as 'use', one, 4).outcome).toBe('unchanged');
          }
        },
      ),
    ));
});

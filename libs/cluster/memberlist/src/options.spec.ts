import { findConfigProblems, clusterConfig, lanConfig, localConfig, wanConfig } from './core/config.js';
import { encodeVersions } from './core/versions.js';
import { createHooks } from './create-hooks.js';
import { NodeCipher } from './nodejs/node-cipher.js';
import { type MemberlistOptions, resolveOptions } from './options.js';

const key = (fill: number, size = 16): Uint8Array => new Uint8Array(size).fill(fill);
const resolve = (options: Partial<MemberlistOptions>): ReturnType<typeof resolveOptions> =>
  resolveOptions({ name: 'a', ...options }, new NodeCipher());

describe('the options of a node', () => {
  it('have the LAN profile and protocol 2 as defaults', () => {
    const { config, wire } = resolve({ probeIntervalMs: undefined });
    expect(config).toMatchObject({ ...lanConfig, name: 'a', protocolVersion: 2 });
    expect({
      keys: wire.keyring.keys,
      encryptionVersion: wire.encryptionVersion,
      compression: wire.compression,
      labelLength: wire.label.length,
    }).toEqual({ keys: [], encryptionVersion: 1, compression: true, labelLength: 0 });
    expect([...encodeVersions(config)]).toEqual([1, 5, 2, 0, 0, 0]);
    expect(resolve({ protocolVersion: 1 }).wire.encryptionVersion).toBe(0);
  });

  it.each([
    ['no key', {}, []],
    ['an empty key counts as no key', { secretKey: new Uint8Array(0) }, []],
    ['a key', { secretKey: key(1) }, [key(1)]],
    ['keys alone: the first is primary', { keys: [key(1), key(2)] }, [key(1), key(2)]],
    ['both: the key is primary', { secretKey: key(3, 32), keys: [key(1), key(3, 32)] }, [key(3, 32), key(1)]],
  ])('make a keyring: %s', (_, options, keys) => {
    expect(resolve(options).wire.keyring.keys).toEqual(keys);
  });

  it.each([
    [{ secretKey: key(1, 3) }, /secretKey/],
    [{ secretKey: key(1, 38) }, /secretKey/],
    [{ keys: [key(1, 17)] }, /keys/],
    [{ label: 'x'.repeat(256) }, /label/],
    [{ protocolVersion: 0 }, /protocolVersion is 0/],
    [{ protocolVersion: 6 }, /protocolVersion is 6/],
    [{ cidrsAllowed: ['10.0.0.1'] }, /cidrsAllowed/],
    [{ bindAddr: 'localhost' }, /bindAddr: not an IP address: "localhost"/],
    [{ advertiseAddr: '10.0.0' }, /advertiseAddr/],
    [{ advertisePort: 0 }, /advertisePort is 0/],
  ])('%# are rejected if they are invalid', (options, problem) => {
    expect(() => resolve(options)).toThrow(problem);
  });

  it.each([
    ['lan', lanConfig],
    ['wan', wanConfig],
    ['local', localConfig],
    ['cluster', clusterConfig],
  ])('have a valid %s profile with a probe timeout below its interval', (_, profile) => {
    expect(findConfigProblems({ ...profile, name: 'a' })).toEqual([]);
    expect(profile.probeTimeoutMs).toBeLessThan(profile.probeIntervalMs);
  });
});

describe('the hooks for delegates', () => {
  it('exist only if there is a delegate for them', () => {
    expect(Object.keys(createHooks({})).sort()).toEqual(['ackPayload', 'localState']);
    const hooks = createHooks({ noStreamPing: (name) => name === 'b', broadcasts: () => [] });
    expect(hooks.noStreamPing?.('b')).toBe(true);
    expect(hooks.noStreamPing?.('c')).toBe(false);
    expect(hooks.userBroadcasts?.(1, 2)).toEqual([]);
  });
});

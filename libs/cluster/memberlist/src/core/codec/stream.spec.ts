import { encodeAscii, golden, createKeyring, unhex, createWire } from '../../testing/golden.fixture.js';
import { limits } from '../limits.js';
import { concat } from './bytes.js';
import { compress } from './compress.js';
import { addLabel, getLabelOverhead, removeLabel } from './label.js';
import { encodeMessage } from './message.js';
import { decodePacket, encodePackets } from './packet.js';
import { encodeStream } from './stream-message.js';
import { StreamReader } from './stream-reader.js';
import type { Wire } from './wire.js';

const key = (fill: number, size = 16): Uint8Array => new Uint8Array(size).fill(fill);
const nack = encodeMessage({ kind: 'nack', seqNo: 7 });
const decodeKinds = (packet: Uint8Array, wire = createWire()): string =>
  decodePacket(packet, wire)
    .messages.map(({ kind }) => kind)
    .join();
const fault = (packet: Uint8Array, wire: Wire = createWire()): string | undefined =>
  decodePacket(packet, wire).faults[0]?.code;

describe('labels', () => {
  it('are added and removed', () => {
    expect([0, 1, 7].map((length) => getLabelOverhead(key(1, length)))).toEqual([0, 3, 9]);
    expect(addLabel(nack, new Uint8Array(0))).toBe(nack);
    expect(removeLabel(addLabel(nack, key(1, 255)))).toEqual({ ok: true, value: { label: key(1, 255), rest: nack } });
    expect(removeLabel(nack)).toEqual({ ok: true, value: { label: new Uint8Array(0), rest: nack } });
    expect(removeLabel(unhex('f400'))).toMatchObject({ ok: false });
    expect(['f4', 'f403', 'f4036162'].map((text) => removeLabel(unhex(text)))).toEqual(['short', 'short', 'short']);
  });

  it('are distinguished from message types and from the version byte of an encrypted packet', () => {
    const wire = createWire({ label: encodeAscii('blue'), keyring: createKeyring(key(1)) });
    for (let first = 0; first < 256; first++) {
      const other = removeLabel(Uint8Array.of(first, 1, 97, 98));
      const found = typeof other === 'object' && other.ok ? other.value.label.length : -1;
      expect({ first, found }).toEqual({ first, found: first === 244 ? 1 : 0 });
    }
    for (const version of [0, 1] as const) {
      const [packet = nack] = encodePackets([nack], true, { ...wire, encryptionVersion: version });
      expect(packet[0]).toBe(244);
      expect(decodeKinds(packet, wire)).toBe('nack');
    }
  });

  it('must match the configuration, or be removed by a proxy', () => {
    const labelled = addLabel(nack, encodeAscii('blue'));
    expect(decodeKinds(labelled, createWire({ label: encodeAscii('blue') }))).toBe('nack');
    for (const wire of [createWire(), createWire({ label: encodeAscii('red') })])
      expect(fault(labelled, wire)).toBe('label');
    expect(fault(nack, createWire({ label: encodeAscii('blue') }))).toBe('label');
    const behindProxy = createWire({ label: encodeAscii('blue'), skipInboundLabelCheck: true });
    expect(decodeKinds(nack, behindProxy)).toBe('nack');
    expect(fault(labelled, behindProxy)).toBe('label');
  });
});

describe('a stream', () => {
  const message = { kind: 'user', payload: encodeAscii('hello') } as const;
  const read = (bytes: Uint8Array, wire = createWire()): ReturnType<StreamReader['feed']> =>
    new StreamReader(wire, 'dialler').feed(bytes);

  it('starts with the label of the node that opened it', () => {
    const wire = createWire({ label: encodeAscii('blue'), keyring: createKeyring(key(1)), compression: true });
    const bytes = addLabel(encodeStream(message, wire), wire.label);
    const reader = new StreamReader(wire, 'dialler');
    const progress = [...bytes].map((byte) => reader.feed(Uint8Array.of(byte)).kind);
    expect(progress.slice(0, -1).every((kind) => kind === 'more')).toBe(true);
    expect(progress.at(-1)).toBe('message');
    expect(read(bytes, createWire({ label: encodeAscii('red') }))).toMatchObject({ fault: { code: 'label' } });
    expect(read(unhex('f400'), wire)).toMatchObject({ fault: { code: 'label' } });
  });

  it('has no label if a proxy removes it, and is rejected if it has one', () => {
    const wire = createWire({
      label: encodeAscii('blue'),
      keyring: createKeyring(key(1)),
      skipInboundLabelCheck: true,
    });
    const bytes = encodeStream(message, wire);
    // The sender authenticates the label together with the message, even if a proxy removes the label afterwards.
    expect(read(bytes, wire)).toEqual({ kind: 'message', message });
    expect(read(addLabel(bytes, wire.label), wire)).toMatchObject({
      fault: { code: 'label', detail: 'unexpected double label' },
    });
    expect(read(encodeStream(message, { ...wire, label: encodeAscii('red') }), wire)).toMatchObject({
      fault: { code: 'decrypt' },
    });
  });

  it('waits for more bytes if it is empty', () => {
    expect(read(new Uint8Array(0), createWire({ label: encodeAscii('blue') }))).toEqual({ kind: 'more' });
  });

  it('ignores bytes after its message', () => {
    const bytes = concat([encodeStream(message, createWire()), encodeAscii('rest')]);
    expect(read(bytes)).toEqual({ kind: 'message', message });
  });

  it('must be encrypted if encryption is configured, and unencrypted otherwise', () => {
    const sealed = encodeStream(message, createWire({ keyring: createKeyring(key(1)) }));
    expect(read(sealed)).toMatchObject({
      fault: { code: 'decrypt', detail: expect.stringContaining('not configured') },
    });
    expect(read(sealed, createWire({ keyring: createKeyring(key(2)) }))).toMatchObject({
      fault: { detail: expect.stringContaining('no installed keys') },
    });
    const plain = encodeStream(message, createWire());
    expect(read(plain, createWire({ keyring: createKeyring(key(1)) }))).toMatchObject({ fault: { code: 'plaintext' } });
    expect(read(plain, createWire({ keyring: createKeyring(key(1)), verifyIncoming: false }))).toEqual({
      kind: 'message',
      message,
    });
    expect(read(unhex('0affffffff'), createWire({ keyring: createKeyring(key(1)) }))).toMatchObject({
      fault: { code: 'tooLarge' },
    });
  });

  it('is rejected if its compressed content is incomplete', () => {
    const half = unhex(golden.stream.plain).slice(0, 40);
    expect(read(compress(half))).toMatchObject({ fault: { code: 'truncated' } });
    expect(read(Uint8Array.of(99))).toMatchObject({ fault: { code: 'unknownType' } });
  });

  it('is rejected if a record exceeds the size limit', () => {
    const header = unhex('0683a44a6f696ec3a54e6f64657301ac5573657253746174654c656e00');
    const endless = concat([
      header,
      unhex('81a158dc'),
      unhex('ffff'),
      new Uint8Array(limits.nodeStateBytesMax).fill(0xc0),
    ]);
    expect(read(endless.slice(0, -10))).toEqual({ kind: 'more' });
    expect(
      read(concat([header, unhex('81a158dd'), unhex('ffffffff'), new Uint8Array(limits.nodeStateBytesMax).fill(0xc0)])),
    ).toMatchObject({ fault: { code: 'tooLarge' } });
  });
});

import { SecretBox } from './secret-box.js';

describe('a secret box', () => {
  const box = new SecretBox('token');
  const stranger = new SecretBox('another token');
  const sealed = box.seal('j-1', 'sécret');

  it('opens on every node that has the token', () => expect(new SecretBox('token').open('j-1', sealed)).toBe('sécret'));

  it('does not reveal that two texts are equal', () => expect(box.seal('j-1', 'sécret')).not.toBe(sealed));

  it('opens nothing for another token or owner, or after a change', () => {
    expect(stranger.open('j-1', sealed)).toBeUndefined();
    expect(box.open('j-2', sealed)).toBeUndefined();
    const bytes = Buffer.from(sealed, 'base64');
    for (let at = 0; at < bytes.length; at += 1) {
      const changed = Buffer.from(bytes.map((byte, index) => (index === at ? byte ^ 1 : byte)));
      for (const wrong of [changed, bytes.subarray(0, at)])
        expect(box.open('j-1', wrong.toString('base64'))).toBeUndefined();
    }
  });

  it('has digests that depend on the text and the token', () =>
    expect(new Set([box.digest('a'), box.digest('a'), box.digest('b'), stranger.digest('a')]).size).toBe(3));
});

import { formatAddress, redactUrls, toLocalHost, trimTrailingSlashes } from './address.js';

describe('trimTrailingSlashes', () => {
  it.each([
    ['http://a/', 'http://a'],
    ['http://a/b//', 'http://a/b'],
    ['http://a', 'http://a'],
    ['//', ''],
  ])('turns %s into "%s"', (url, expected) => expect(trimTrailingSlashes(url)).toBe(expected));
});

describe('redactUrls', () => {
  it.each([
    ['postgres://u:p@h:1/d?password=x@y&a=1&sslpassword=z', 'postgres://h:1/d?password=…&a=1&sslpassword=…'],
    ['postgres://u:p@s/s,w#rd@h/d', 'postgres://h/d'],
    ['nats://h1:4222,nats://token@h2:4222', 'nats://h1:4222,nats://h2:4222'],
    ['http://h/simple failed; ask me@example.org', 'http://h/simple failed; ask me@example.org'],
  ])('turns %s into %s', (text, expected) => expect(redactUrls(text)).toBe(expected));
});

describe('formatAddress', () => {
  it.each([
    ['127.0.0.1', '127.0.0.1:80'],
    ['node-1', 'node-1:80'],
    ['::1', '[::1]:80'],
    ['[::1]', '[::1]:80'],
  ])('joins %s and a port in the form that URLs require', (host, address) => {
    expect(formatAddress(host, 80)).toBe(address);
    expect(new URL(`http://${formatAddress(host, 81)}`).port).toBe('81');
  });
});

describe('toLocalHost', () => {
  it('returns the loopback address for a wildcard address, and any other address unchanged', () => {
    expect(['0.0.0.0', '::', '10.0.0.1'].map(toLocalHost)).toEqual(['127.0.0.1', '::1', '10.0.0.1']);
  });
});

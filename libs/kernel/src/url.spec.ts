import { redactUrls, trimTrailingSlashes } from './url.js';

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

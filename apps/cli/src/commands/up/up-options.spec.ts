import { formatJoinCommand, isReachable } from '../../output/cluster/command-lines.js';
import { parseRelayOptions } from './up-options.js';

describe('the options of relays', () => {
  it('name each neighbour once, by its name or its address', () => {
    expect(parseRelayOptions({ via: 'login:7422, [::1]:80,login:7422', relayPort: '7423' })).toEqual({
      via: [
        { host: 'login', port: 7422 },
        { host: '::1', port: 80 },
      ],
      relayPort: 7423,
    });
  });

  const many = Array.from({ length: 17 }, (_, index) => `m${index}:1`).join();
  it.each(['', 'login', 'a:1,', 'a:0', 'a:65536', 'http://a:1', '::1:80', many])('reject --via %j', (via) => {
    expect(() => parseRelayOptions({ via })).toThrow(expect.objectContaining({ name: 'UsageError' }));
  });

  it('appear in the command for other machines', () => {
    const format = (bind?: string) =>
      formatJoinCommand({ relayPort: '7', bind, settings: {} }, 'https://127.0.0.1:80', 'T');
    expect(format()).toMatch(/^echo T \| das join https:\/\/127\.0\.0\.1:80 - --via \S+:7$/);
    expect(format('a')).toBe('echo T | das join https://a:80 - --via a:7');
    expect(isReachable({ relayPort: '7', bind: '::1' })).toBe(false);
  });
});

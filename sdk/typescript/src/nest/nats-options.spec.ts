import { type ClientProxy, ClientProxyFactory } from '@nestjs/microservices';
import { createNatsOptions } from './nats-options.js';

const url = 'tls://127.0.0.1:4222';
const jwt = `eyJ0.${Buffer.from('{"name":"abcdefghij"}').toString('base64url')}.c2ln`;
const oldCredential = `${jwt}\nSU${'A'.repeat(56)}\n`;

describe('createNatsOptions', () => {
  it.each([
    [{ url: undefined, token: 'secret' }, 'needs the option url'],
    [{ url }, 'either the option credential or'],
    [{ url, token: 'secret', credential: oldCredential }, 'either the option credential or'],
    [{ url, credential: '/home/me/app.creds' }, 'pass the content of that file'],
    [{ url, credential: oldCredential }, 'lacks the certificate'],
  ])('refuses %j', (access, reason) => expect(() => createNatsOptions(access)).toThrow(reason));

  it('requires TLS for a token if the address names it', () =>
    expect(createNatsOptions({ url, token: 'secret' }).options).toMatchObject({ tls: {} }));

  it('gives a client whose emit names send', () => {
    const client: ClientProxy = ClientProxyFactory.create(createNatsOptions({ url, token: 'secret' }));
    expect(() => client.emit('jobs.submit', {})).toThrow('use send');
  });
});

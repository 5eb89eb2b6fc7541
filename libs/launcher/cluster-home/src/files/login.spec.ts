import { createAuthority } from '@das/authority';
import { createTestFolder } from '@das/testing/folder';
import { hasStoredTrust, storeTrust } from './login.js';

it('binds the trust in a cluster with a CA to that CA, and only on connections that check it', async () => {
  const env = { HOME: createTestFolder() };
  const [ca, foreign] = [await createAuthority(Date.now()), await createAuthority(Date.now())].map(
    (authority) => authority.ca.certificate,
  );
  await storeTrust(env, { urls: ['https://a:1'], ca }, 'id');
  const contacts = [
    { urls: ['https://moved:2'], ca },
    { urls: ['https://a:1'], ca: foreign },
    { urls: ['https://a:1'] },
    { urls: ['https://a:1', 'http://b:1'], ca },
  ];
  const answers = await Promise.all(contacts.map((contact) => hasStoredTrust(env, contact, 'id')));
  expect(answers).toEqual([true, false, false, false]);
});

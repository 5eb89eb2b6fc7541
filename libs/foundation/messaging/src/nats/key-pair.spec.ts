import { createAccount, createOperator, createUser } from '@nats-io/nkeys';
import { toKeyPair } from './key-pair.js';

it.each([createUser, createAccount, createOperator])('has the keys and signatures of the library (%#)', (create) => {
  const expected = create();
  const describe = (pair: typeof expected) =>
    [pair.getPublicKey(), pair.getPrivateKey(), pair.sign(Buffer.from('text'))].map((value) => Buffer.from(value));
  expect(describe(toKeyPair(Buffer.from(expected.getSeed()).toString()))).toEqual(describe(expected));
});

import { revokeNatsKeys } from '@das/authority';
import { issueCredential, softwareVersion } from '@das/contracts';
import { FakeClock } from '@das/testing';
import { Admission } from './admission.js';

jest.mock('@das/authority', () => ({
  toNatsKey: jest.fn(),
  loadAuthority: jest.fn(),
  issueNodeCredential: jest.fn(),
  recordRevokedKeys: jest.fn(),
  revokeNatsKeys: jest.fn(),
}));

it('gives the name of a temporary node to a successor only after the old key is revoked', async () => {
  const [clock, handlers] = [new FakeClock(), new Map<unknown, (request: object) => Promise<unknown>>()];
  const store = {
    registerNode: jest.fn(),
    admitNode: jest.fn().mockResolvedValue({ role: 'worker' }),
    retireNodes: async ({ name }: { name?: string }) => ({ keys: [`old key of ${name}`] }),
  };
  const bus = { handle: handlers.set.bind(handlers) } as never;
  const settings = { DAS_AUTHORITY: 'authority.json', DAS_HOME: 'home', DAS_NATS_URL: 'nats://127.0.0.1' } as never;
  const credential = { current: { natsJwt: 'jwt' } } as never;
  await new Admission(bus, clock, undefined as never, store as never, settings, credential).onApplicationBootstrap();
  const request = { name: 'pod', invitation: 'text', clock: clock.now(), version: softwareVersion };
  const join = () => handlers.get(issueCredential)!(request);

  const revoke = jest.mocked(revokeNatsKeys).mockRejectedValueOnce(new Error('no broker'));
  await expect(join()).rejects.toThrow('no broker');
  expect(store.admitNode.mock.calls).toMatchObject([[{ isTrial: true }]]);
  expect(await join()).toEqual({ role: 'worker' });
  expect(revoke.mock.lastCall?.[1]).toEqual(['old key of pod']);
});

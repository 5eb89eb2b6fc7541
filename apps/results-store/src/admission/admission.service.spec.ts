// @isolated It replaces a module.
import { readRevokedKeys, renewNodeCredential, revokeNatsKeys } from '@das/authority';
import { softwareVersion } from '@das/contracts';
import { FakeClock } from '@das/testing';
import { AdmissionController } from './admission.controller.js';
import { AdmissionService, startRetirement } from './admission.service.js';

jest.mock('@das/authority', () => ({
  toNatsKey: jest.fn(),
  addNatsPermissions: jest.fn(),
  loadAuthority: jest.fn(),
  issueNodeCredential: jest.fn(),
  readRevokedKeys: jest.fn(),
  recordRevokedKeys: jest.fn(),
  renewNodeCredential: jest.fn(),
  revokeNatsKeys: jest.fn(),
}));

async function startAdmission(methods: object, DAS_LOOPBACK = 'false') {
  const clock = new FakeClock();
  const store = {
    registerNode: jest.fn(),
    changeAccountAlone: (change: () => unknown) => change(),
    ...methods,
  } as never;
  const bus = { publish: jest.fn(), onConnection: jest.fn() } as never;
  const settings = {
    DAS_LOOPBACK,
    DAS_AUTHORITY: 'authority.json',
    DAS_HOME: 'home',
    DAS_NATS_URL: 'nats://127.0.0.1',
  } as never;
  const credential = { current: { natsJwt: 'jwt' } } as never;
  const admission = new AdmissionService(bus, clock, undefined as never, store, store, store, settings, credential);
  await admission.onApplicationBootstrap();
  return { clock, controller: new AdmissionController(admission) };
}

it('gives the name of a temporary node to a successor only after the old key is revoked', async () => {
  const store = {
    admitNode: jest.fn().mockResolvedValue({ role: 'worker' }),
    retireNodes: async ({ name }: { name?: string }) => ({ keys: [`old key of ${name}`] }),
  };
  const { clock, controller } = await startAdmission(store);
  const request = { name: 'pod', invitation: 'text', permit: {}, clock: clock.now(), version: softwareVersion };
  const join = () => controller.issueCredential(request as never);

  const revoke = jest.mocked(revokeNatsKeys).mockRejectedValueOnce(new Error('no broker'));
  await expect(join()).rejects.toThrow('no broker');
  expect(store.admitNode.mock.calls).toMatchObject([[{ isDryRun: true }]]);
  expect(await join()).toEqual({ role: 'worker' });
  expect(revoke.mock.lastCall?.[1]).toEqual(['old key of pod']);
});

it('revokes a key only while no other store changes the account of the broker', async () => {
  const changes: (() => unknown)[] = [];
  const { controller } = await startAdmission({
    admitNode: async () => ({ role: 'worker' }),
    retireNodes: async () => ({ keys: ['old key'] }),
    changeAccountAlone: async (change: () => unknown) => changes.push(change),
  });
  const revoke = jest.mocked(revokeNatsKeys).mockClear();
  const request = {
    name: 'pod',
    invitation: 'text',
    permit: {},
    clock: new FakeClock().now(),
    version: softwareVersion,
  };
  await controller.issueCredential(request as never);
  expect(revoke).not.toHaveBeenCalled();
  await changes.at(-1)!();
  expect(revoke.mock.lastCall?.[1]).toEqual(['old key']);
});

it('treats a node as removed if a restored backup lists its revoked key', async () => {
  const node = { name: 'w', role: 'worker', natsKey: 'key of w' };
  const { controller } = await startAdmission({ findNode: async () => ({ node }) });
  const findKnown = async (revoked: string[]) => {
    jest.mocked(readRevokedKeys).mockResolvedValueOnce(revoked);
    await controller.forwardRenewal({ node: 'w' } as never);
    return jest.mocked(renewNodeCredential).mock.lastCall?.[2];
  };
  expect(await findKnown(['other key'])).toEqual(node);
  expect(await findKnown(['key of w'])).toBeUndefined();
});

it.each([
  ['worker', 'accepted'],
  ['control', 'a loopback cluster admits only workers'],
])('checks the role %s at the admission and renewal in a loopback cluster', async (role, outcome) => {
  const store = {
    admitNode: async () => ({ role }),
    findNode: async () => ({ node: { role } }),
    retireNodes: async () => ({ keys: [] }),
  };
  const { clock, controller } = await startAdmission(store, 'true');
  jest.mocked(readRevokedKeys).mockResolvedValueOnce([]);
  const request = { name: 'n', invitation: 'text', permit: {}, clock: clock.now(), version: softwareVersion };
  for (const operation of ['issueCredential', 'forwardRenewal'] as const)
    expect(
      await controller[operation](request as never).then(
        () => 'accepted',
        (error: Error) => error.message,
      ),
    ).toBe(outcome);
});

function start() {
  const clock = new FakeClock();
  const bus = { connected: true };
  const revoke = jest.fn();
  const retireNodes = jest.fn().mockResolvedValue({ keys: [] });
  startRetirement({ bus, clock, revoke, log: { warn: jest.fn() }, nodes: { retireNodes } });
  const passRounds = async (rounds: number): Promise<unknown> => {
    for (let round = 0; round < rounds; round += 1) await clock.advanceAsync(15_000);
    return retireNodes.mock.lastCall[0];
  };
  return { bus, revoke, retireNodes, passRounds };
}

it('records a revocation only after the broker has confirmed it', async () => {
  const { revoke, retireNodes, passRounds } = start();
  retireNodes.mockResolvedValueOnce({ keys: ['key'] });
  revoke.mockRejectedValueOnce(new Error('no broker'));
  expect(await passRounds(2)).toEqual({ revoked: [] });
  expect(await passRounds(1)).toEqual({ revoked: ['key'] });
});

it('removes silent nodes only after ten minutes without an outage', async () => {
  const { bus, retireNodes, passRounds } = start();
  expect(await passRounds(40)).not.toHaveProperty('silentMs');
  retireNodes.mockRejectedValueOnce(new Error('no database'));
  expect(await passRounds(41)).not.toHaveProperty('silentMs');
  expect(await passRounds(1)).toHaveProperty('silentMs', 600_000);
  bus.connected = false;
  expect(await passRounds(2)).not.toHaveProperty('silentMs');
});

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { api, serverRecordName, softwareVersion } from '@das/contracts';
import { generateToken, hashToken } from '@das/platform';
import { FakeClock } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import { setCaller } from '../shared/caller.js';
import { JoiningController } from './joining.controller.js';
import { ServersController } from './servers.controller.js';

const clusterToken = 't'.repeat(32);
const servers = {
  members: [{ name: 'first', address: '10.0.0.1' }],
  ca: { key: 'the key of the servers', certificate: '' },
  passwords: { admin: '', node: '' },
  natsPort: 4222,
  postgresVersion: 17,
  settings: { DAS_OBJECTS: 'postgres' },
};

/** Returns the controllers of a server machine. Its store agrees to everything, as a store on a stolen node could. */
function createControllers() {
  const home = createTestFolder();
  const clock = new FakeClock();
  const unused = undefined as never;
  writeFileSync(join(home, serverRecordName), JSON.stringify(servers));
  const common = { DAS_HOME: home, DAS_AUTHORITY: 'authority.json', DAS_TOKEN: clusterToken } as never;
  const bus = { request: async () => ({ body: {} }) } as never;
  const credential = { current: { busToken: 'password' } } as never;
  const logins = { count: (_: unknown, check: unknown) => check } as never;
  return {
    now: clock.now(),
    joining: new JoiningController(unused, bus, clock, unused, credential, common, unused, logins, unused),
    admitting: new ServersController(bus, clock, unused, common, logins),
  };
}

it('has no invitation for the database alone, because a removal could not end that access', () => {
  const roles = ['worker', 'control', 'server', 'store', 'authority'];
  const accepted = roles.filter((role) => api.inviteNode.request.safeParse({ role }).success);
  expect(accepted).toEqual(['worker', 'control', 'server']);
});

it.each([
  ['for a server with the token of an admin', 'das_admin', {}, 'needs the token of the cluster'],
  ['for several servers', clusterToken, { uses: 2 }, 'has one use'],
  ['for a server that lasts over an hour', clusterToken, { expiresMs: 3_600_001 }, 'at most an hour'],
  ['for a worker if the broker has one password', clusterToken, { role: 'worker' }, 'cannot restrict a worker'],
] as const)('creates no invitation %s', async (_, token, change, reason) => {
  const http = {} as never;
  setCaller(http, {
    user: 'admin',
    tokenId: '',
    scopes: ['admin'],
    tokenHash: hashToken(token),
    audit: () => undefined,
  });
  const request = { role: 'server', uses: 1, expiresMs: 3_600_000, ...change } as const;
  await expect(createControllers().joining.invite(request, http)).rejects.toThrow(reason);
});

it.each([
  ['no signature', undefined, 1, 'INVITATION_INVALID'],
  ['the signature of another key', 'other', 1, 'INVITATION_INVALID'],
  ['an expired signature', servers.ca.key, 0, 'INVITATION_INVALID'],
  // Only this invitation reaches the check of the name.
  ['a valid signature', servers.ca.key, 1, 'NODE_NAME_TAKEN'],
])('checks the invitation of a server with %s itself', async (_, key, validMs, code) => {
  const { admitting, now } = createControllers();
  const { text } = generateToken(key === undefined ? undefined : { key, expiresAt: now + validMs });
  const request = { name: 'first', invitation: text, clock: now, version: softwareVersion };
  await expect(admitting.join(request as never, {} as never)).rejects.toMatchObject({ code });
});

// @isolated It replaces a module.
import {
  createAuthority,
  createNodeKeys,
  issueNodeCredential,
  renewNodeCredential,
  toNodeCredential,
} from '@das/authority';
import type { RenewalRequest } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { requestHttp } from '@das/platform/basics';
import { FakeClock } from '@das/testing';
import { NodeProcess } from '../node-process.js';
import { requestRenewal } from './renewal.js';

jest.mock('@das/platform/basics', () => ({ ...jest.requireActual('@das/platform/basics'), requestHttp: jest.fn() }));

const clock = new FakeClock();
const name = parseNodeId('w');

it('follows no reply to a broker that the node cannot verify', async () => {
  const authority = await createAuthority(clock.now());
  const keys = await createNodeKeys(name, []);
  const known = { name, role: 'worker', natsKey: keys.natsKey } as const;
  const terms = { now: clock.now(), lifetimeMs: 60_000, like: { variablesKey: 'A'.repeat(43), natsJwt: '' } };
  const current = toNodeCredential(await issueNodeCredential(authority, known, terms), keys);
  const renew = (brokerUrl: string) => {
    jest.mocked(requestHttp).mockImplementation(async (_, options) => {
      const request = JSON.parse(options?.body as string) as RenewalRequest;
      const credential = await renewNodeCredential(authority, request, known, terms);
      return { ok: true, text: async () => JSON.stringify({ credential, brokerUrl, urls: [] }) } as never;
    });
    return requestRenewal(current, ['https://a:1'], { clock, env: {} });
  };
  expect(await renew('tls://a:2')).toMatchObject({ brokerUrl: 'tls://a:2' });
  await expect(renew('mqtt://a:2')).rejects.toThrow('MQTT');
});

it('records why a node cannot renew, for das status', async () => {
  const joined = { prepare: () => Promise.reject(new Error('the clocks differ')), needsRenewal: () => true };
  const node = new NodeProcess({ name, clock, joined, onChange: () => undefined } as never);
  await expect(node.start()).rejects.toThrow('the clocks differ');
  expect(node.fault).toBe('the clocks differ');
});

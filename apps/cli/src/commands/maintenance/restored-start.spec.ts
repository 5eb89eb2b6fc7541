import { createContext } from '../../context.js';
import { describeNewAddress } from '../../core/saved-start.js';
import type { ProcessIo } from '../../process-io.js';
import { omitForeignAddresses, selectNetworkSettings, suggestStart } from './restored-start.js';

async function suggest(bind: string) {
  const notes: string[] = [];
  const context = { ...createContext({} as ProcessIo, { home: '/h' }), note: (text: string) => void notes.push(text) };
  const reach = selectNetworkSettings({ options: { bind }, settings: { DAS_TLS: 'on', DAS_NATS_TOKEN: 'hidden' } });
  expect(JSON.stringify(reach)).not.toContain('hidden');
  return { step: await suggestStart(context, '/h', reach), notes };
}

it('names the complete start of a restored cluster, and the settings that the backup lacks', async () => {
  expect(await suggest('127.0.0.1')).toEqual({
    step: 'start the cluster with `DAS_TLS=on das --home /h up --bind 127.0.0.1`',
    notes: [expect.stringContaining('DAS_NATS_TOKEN')],
  });
});

it('names the steps for other machines if this one lacks the old address', async () => {
  expect((await suggest('203.0.113.9')).step).toMatch(/old address 203.0.113.9.*--bind ADDR`.*das join NEW_URL/);
});

it('keeps the ports, and those addresses that the new machine has', async () => {
  const kept = { DAS_METRICS_PORT: '9464', DAS_OBJECTS_PORT: '8500', DAS_METRICS_BIND: '0.0.0.0' };
  const reach = selectNetworkSettings({ options: {}, settings: { ...kept, DAS_GOSSIP_BIND: '203.0.113.9' } });
  expect(await omitForeignAddresses(reach)).toEqual({ options: {}, settings: kept, omitted: ['DAS_GOSSIP_BIND'] });
});

it('reports a new address only if the old one stops working', () => {
  expect(describeNewAddress('10.0.0.1', '10.0.0.2')).toMatch(/from 10.0.0.1 to 10.0.0.2.*das join NEW_URL/);
  expect(describeNewAddress('10.0.0.1', undefined)).toContain('to 127.0.0.1');
  expect(describeNewAddress(undefined, '10.0.0.1')).toContain('from 127.0.0.1');
  for (const bind of ['10.0.0.1', '0.0.0.0']) expect(describeNewAddress('10.0.0.1', bind)).toBeUndefined();
});

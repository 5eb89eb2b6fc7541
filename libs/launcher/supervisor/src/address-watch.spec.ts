import os from 'node:os';
import { setImmediate as settle } from 'node:timers/promises';
import { FakeClock } from '@das/testing';
import { findBoundAddress, watchAddress } from './address-watch.js';

/** Starts a watch at the address `a`. `step` sets the addresses of the machine and the one to use, and returns the events. */
async function startWatch(first = {}, isMissing = false) {
  const clock = new FakeClock();
  const events: string[] = [];
  const machine = { own: ['a'], found: 'a' as string | undefined, isReady: true, ...first };
  watchAddress({
    isMissing,
    clock,
    listOwn: () => machine.own,
    find: () => Promise.resolve(machine.found),
    onLost: (address) => events.push(`lost ${address}`),
    onReturned: (address) => machine.isReady && events.push(`returned ${address}`) > 0,
    onMoved: (address) => machine.isReady && events.push(`moved ${address}`) > 0,
  });
  await settle();
  return async (changes: Partial<typeof machine>): Promise<string[]> => {
    Object.assign(machine, changes);
    clock.advance(2_000);
    await settle();
    return events.splice(0);
  };
}

it('takes neither a further address nor a returning one for a move', async () => {
  const step = await startWatch();
  expect(await step({ own: ['a', 'b'] })).toEqual([]);
  expect(await step({ own: [], found: undefined })).toEqual(['lost a']);
  expect(await step({ own: ['a'], found: 'a', isReady: false })).toEqual([]);
  expect(await step({ isReady: true })).toEqual(['returned a']);
  expect(await step({})).toEqual([]);
});

it('waits until the name has the new address and the cluster is ready, and then reports it once', async () => {
  const step = await startWatch();
  expect(await step({ own: ['b'] })).toEqual(['lost a']);
  expect(await step({ found: 'b', isReady: false })).toEqual([]);
  expect(await step({ isReady: true })).toEqual(['moved b']);
  expect(await step({})).toEqual([]);
});

it('reports an address that has returned between the start of the nodes and the first check', async () => {
  const step = await startWatch({}, true);
  expect(await step({})).toEqual(['moved a']);
  expect(await step({})).toEqual([]);
});

it('keeps searching for a name that has had no address yet', async () => {
  const step = await startWatch({ own: [], found: undefined }, true);
  expect(await step({ own: ['a'] })).toEqual([]);
  expect(await step({ found: 'a' })).toEqual(['moved a']);
});

it('keeps the address of a wildcard while it exists, and takes none of a bridge or a tunnel', async () => {
  const create = (address: string, mac = '02:00:00:00:00:01') => [{ address, mac, family: 'IPv4', internal: false }];
  const virtual = { docker0: create('172.17.0.1'), tun0: create('100.64.0.1', '00:00:00:00:00:00') };
  const find = (interfaces: object) => {
    const spy = jest.spyOn(os, 'networkInterfaces').mockReturnValue(interfaces as never);
    return findBoundAddress('0.0.0.0', '10.0.0.5').finally(() => spy.mockRestore());
  };
  expect(await find({ eth0: create('10.0.1.7'), wlan0: create('10.0.0.5') })).toBe('10.0.0.5');
  expect(await find(virtual)).toBeUndefined();
  expect(await find({ ...virtual, wlan0: create('10.0.0.6') })).toBe('10.0.0.6');
});

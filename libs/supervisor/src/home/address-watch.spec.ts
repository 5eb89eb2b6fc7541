import { setImmediate as settle } from 'node:timers/promises';
import { FakeClock } from '@das/testing';
import { watchAddress } from './address-watch.js';

/** Starts a watch at the address `a`. `step` sets the addresses of the machine and the one to use, and returns the events. */
async function startWatch() {
  const [clock, events] = [new FakeClock(), [] as string[]];
  const machine = { own: ['a'], found: 'a' as string | undefined, isReady: true };
  watchAddress({
    clock,
    listOwn: () => machine.own,
    find: () => Promise.resolve(machine.found),
    onLost: (address) => events.push(`lost ${address}`),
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

it('restarts nothing for a further address, or for one that returns', async () => {
  const step = await startWatch();
  expect(await step({ own: ['a', 'b'] })).toEqual([]);
  expect(await step({ own: [], found: undefined })).toEqual(['lost a']);
  expect(await step({ own: ['a'], found: 'a' })).toEqual([]);
});

it('waits until the name has the new address and the cluster is ready, and then reports it once', async () => {
  const step = await startWatch();
  expect(await step({ own: ['b'] })).toEqual(['lost a']);
  expect(await step({ found: 'b', isReady: false })).toEqual([]);
  expect(await step({ isReady: true })).toEqual(['moved b']);
  expect(await step({})).toEqual([]);
});

import { lockReleased } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { FakeClock, flushPromises } from '@das/testing';
import { MemoryHub } from '../testing/memory/hub.js';
import { SharedSubscriptions, listen } from './subscriptions.js';
import { TypedServiceBus } from './typed-service-bus.js';

describe('a subscription', () => {
  let buses: TypedServiceBus[];
  let heard: string[];
  const release = async (sender: number, ...names: string[]): Promise<void> => {
    for (const name of names) buses[sender]?.publish(lockReleased, { digest: name });
    await flushPromises();
  };
  beforeEach(() => {
    const clock = new FakeClock();
    const hub = new MemoryHub(clock);
    const connect = (name: string) =>
      new TypedServiceBus(hub.connect(), { node: parseNodeId(name), service: 'test' }, clock, () => name);
    buses = ['a', 'b'].map(connect);
    heard = [];
  });

  it('can be limited to one sender', async () => {
    listen(buses[0]!, lockReleased, ({ digest: name }) => heard.push(name), { from: parseNodeId('b') });
    await release(0, 'of-a');
    await release(1, 'of-b');
    expect(heard).toEqual(['of-b']);
  });

  it('to a key is shared, and lasts until its last user has left', async () => {
    const shared = new SharedSubscriptions((key: string) => [
      listen(buses[0]!, lockReleased, ({ digest: name }) => heard.push(name), { key }),
    ]);
    const first = shared.use('with.dot');
    const second = shared.use('with.dot');
    await release(1, 'with.dot', 'other');
    first();
    first();
    await release(1, 'with.dot');
    second();
    await release(1, 'with.dot');
    expect(heard).toEqual(['with.dot', 'with.dot']);
  });

  it('on a closed bus is no error', async () => {
    await buses[0]?.close();
    listen(buses[0]!, lockReleased, ({ digest: name }) => heard.push(name))();
    await release(1, 'lock');
    expect(heard).toEqual([]);
  });
});

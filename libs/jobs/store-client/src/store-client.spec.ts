import { defineOperation } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { TypedServiceBus } from '@das/messaging';
import { MemoryHub } from '@das/messaging/testing';
import { createId } from '@das/platform';
import { sleep } from '@das/platform/basics';
import { FakeClock } from '@das/testing';
import { z } from 'zod';
import { StoreClient, createUnknownJobFault } from './store-client.js';

const write = defineOperation('store.write', z.object({}), z.object({ run: z.int() }));

/** Sends one request to a store whose runs of the request take the given times (ms). Returns the state after a minute. */
async function send(...durationsMs: number[]) {
  const clock = new FakeClock();
  const hub = new MemoryHub(clock);
  const connect = (service: string) =>
    new TypedServiceBus(hub.connect(), { node: parseNodeId('n1'), service }, clock, createId);
  const { signal } = new AbortController();
  const state = { runs: 0, failures: 0, repliedRun: 0 };
  await connect('store').handle(write, async () => {
    const run = (state.runs += 1);
    await sleep(clock, durationsMs[run - 1] ?? 0, signal);
    return { run };
  });
  void new StoreClient(connect('executor'), clock)
    .askUntilReply(write, {}, signal, undefined, () => (state.failures += 1))
    .then(({ body }) => (state.repliedRun = body.run));
  await clock.advanceAsync(60_000);
  return state;
}

describe('StoreClient', () => {
  it('runs a slow request once, although the bus sends its message again', async () => {
    expect(await send(7_000)).toEqual({ runs: 1, failures: 0, repliedRun: 1 });
  });

  it('replaces a request that hangs with a new one, and tells its caller', async () => {
    expect(await send(3_600_000)).toEqual({ runs: 2, failures: 1, repliedRun: 2 });
  });
});

it('the fault for an unknown job names the retention', () =>
  expect(createUnknownJobFault('j-1').hint).toContain('das config get job-retention'));

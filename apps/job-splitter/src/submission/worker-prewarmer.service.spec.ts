import type { JobSpec } from '@das/contracts';
import type { ServiceBus } from '@das/messaging';
import { createJobSpec } from '@das/store-core/testing/contract';
import { FakeClock } from '@das/testing';
import { WorkerPrewarmerService } from './worker-prewarmer.service.js';

const plain = createJobSpec();
const withOptions = (options: Partial<JobSpec['options']>): JobSpec => ({
  ...plain,
  options: { ...plain.options, ...options },
});

function createPrewarmer() {
  const clock = new FakeClock();
  const announced: unknown[] = [];
  const bus = { publish: (_: unknown, body: unknown) => announced.push(body) } as unknown as ServiceBus;
  return { clock, announced, prewarmer: new WorkerPrewarmerService(clock, bus) };
}

it('announces each kind of worker at most once a minute, because all nodes receive it', () => {
  const { clock, announced, prewarmer } = createPrewarmer();
  for (const spec of [plain, withOptions({ network: true }), plain]) prewarmer.announce(spec);
  clock.advance(60_000);
  prewarmer.announce(plain);
  expect(announced).toEqual([false, true, false].map((network) => ({ language: 'python', network })));
});

it.each([
  ['in a workspace', createJobSpec({ workspace: { id: 'a'.repeat(64) } })],
  ['with a folder', withOptions({ read: ['/data'] })],
  ['with a GPU', withOptions({ gpus: 1 })],
  ['for certain nodes', withOptions({ placement: { zone: ['a'] } })],
])('announces no job %s', (_, spec) => {
  const { announced, prewarmer } = createPrewarmer();
  prewarmer.announce(spec);
  expect(announced).toEqual([]);
});

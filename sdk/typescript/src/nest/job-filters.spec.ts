import { FakeClock, flushPromises } from '@das/testing';
import { Injectable, Module, type Type } from '@nestjs/common';
import { Test } from '@nestjs/testing';
import type { EndedJobView } from '../index.js';
import { DasModule, type Jobs, OnJobEnded, type OnJobEndedOptions, getJobsToken } from '../nest.js';
import { type JobEndedHandler, JobEndedListener } from './job-ended-listener.js';

let charged: number[];
beforeEach(() => (charged = []));

@Injectable()
class Payments {
  readonly currency = 'EUR';

  charge(amount: number): void {
    charged.push(amount);
  }

  refund(_amount: number): void {}
}

@Module({ providers: [Payments] })
class PaymentsModule {}

async function start(options: OnJobEndedOptions<Payments>, name?: string) {
  const handled = Promise.withResolvers<string>();
  @Injectable()
  class Invoices {
    @OnJobEnded(options)
    send({ id }: EndedJobView): void {
      handled.resolve(id);
    }
  }
  const providers: Type[] = [Invoices];
  const target = { file: __filename, module: PaymentsModule, providers: [Payments] };
  const pool = DasModule.registerPool({ ...target, sandbox: true, ...(name && { name }) });
  const imports = [DasModule.forRoot({ local: true }), pool];
  const app = await (await Test.createTestingModule({ imports, providers }).compile()).init();
  const jobs = app.get<Jobs<Payments>>(getJobsToken(Payments), { strict: false });
  return { jobs, handled: handled.promise, [Symbol.asyncDispose]: () => app.close() };
}

it('a handler of a method gets its jobs whatever their name is, and no others', async () => {
  await using app = await start({ group: 'invoices', provider: Payments, method: 'charge' }, 'billing');
  await (await app.jobs.submit('refund', [1], { name: 'Payments.charge' })).wait();
  const job = await app.jobs.submit('charge', [2]);
  expect(await app.handled).toBe(job.id);
  // @ts-expect-error Only a method can be named.
  OnJobEnded({ group: 'invoices', provider: Payments, method: 'currency' });
});

it.each([
  ['charge', undefined],
  ['charge', 'billing'],
  ['Payments.charge', 'billing'],
])('the name %s refuses a job that its handler would miss in the pool %s', async (name, pool) => {
  await using app = await start({ group: 'invoices', name }, pool);
  await expect(app.jobs.submit('charge', [1])).rejects.toThrow("{ provider: Payments, method: 'charge' }");
  await app.jobs.submit('refund', [1]);
  const named = await app.jobs.submit('charge', [2], { name });
  expect({ handled: await app.handled, charged }).toEqual({ handled: named.id, charged: [2] });
});

describe('the log of a listener reports', () => {
  function listen(handler: Pick<JobEndedHandler, 'filter' | 'handle'>) {
    const view = { id: 'j-1', name: 'billing', context: { poolJob: { name: 'Payments.charge' } } };
    async function* read() {
      yield { id: view.id, view: view as unknown as EndedJobView };
    }
    const clock = new FakeClock();
    const log = { error: jest.fn(), warn: jest.fn(), log: jest.fn() };
    const source = { open: async () => undefined, read };
    const whole = { ...handler, label: 'Invoices.send', group: undefined };
    return { clock, log, ended: new JobEndedListener(whole, source, new AbortController().signal, clock, log).run() };
  }

  it('a job of another application that it misses because of its name', async () => {
    const { log, ended } = listen({ filter: 'charge', handle: jest.fn() });
    await ended;
    expect(log.error.mock.calls).toEqual([
      [expect.stringMatching(/^job j-1: .*provider: Payments, method: 'charge'/s)],
    ]);
  });

  it('a handler that hangs', async () => {
    const hung = Promise.withResolvers<void>();
    const { clock, log, ended } = listen({ filter: null, handle: () => hung.promise });
    await flushPromises();
    clock.advance(300_000);
    hung.resolve();
    await ended;
    expect(log.error.mock.calls).toEqual([[expect.stringMatching(/^Invoices.send has run for .* for job j-1/)]]);
  });
});

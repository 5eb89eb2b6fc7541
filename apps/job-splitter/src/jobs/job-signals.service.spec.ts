import { commandOutputStored, jobEnded } from '@das/contracts';
import { parseJobId } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import { FakeClock, flushPromises } from '@das/testing';
import { JobSignalsService } from './job-signals.service.js';

describe('the signals of a job', () => {
  it('end a wait for new output, but not a wait for the end of the job', async () => {
    const handlers = new Map<unknown, (body: object) => void>();
    const subscribe = async (announced: unknown, handler: (body: object) => void) => {
      handlers.set(announced, handler);
      return () => undefined;
    };
    const signals = new JobSignalsService(new FakeClock(), { subscribe } as unknown as ServiceBus);
    const job = parseJobId('j-1');
    const woken: string[] = [];
    void signals
      .expect(job)
      .wait(1_000)
      .then(() => woken.push('end'));
    void signals
      .expectOutput(job)
      .wait(1_000)
      .then(() => woken.push('output'));
    handlers.get(commandOutputStored)!({ job });
    await flushPromises();
    expect(woken).toEqual(['output']);
    handlers.get(jobEnded)!({ job, state: 'succeeded' });
    await flushPromises();
    expect(woken).toEqual(['output', 'end']);
  });
});

import { WorkerExitedError } from '@das/workers';
import { StopSignal } from '../store/stop-signal.js';
import { InspectionService } from './inspection.service.js';

it.each([new WorkerExitedError({ code: null, signal: 'SIGKILL' }), new Error('the sandbox is closed')])(
  'lets the client repeat an inspection that the shutdown has interrupted: %s',
  async (error) => {
    const stop = new StopSignal();
    const inspect = (): Promise<never> => {
      stop.abort();
      return Promise.reject(error);
    };
    const service = new InspectionService({} as never, { node: 'n1', pools: { inspect } } as never, {} as never, stop);
    await expect(service.inspect({ filename: 'job.js', codeText: '' })).rejects.toMatchObject({ status: 503 });
  },
);

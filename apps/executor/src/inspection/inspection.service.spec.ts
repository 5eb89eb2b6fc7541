import { WorkerExitedError } from '@das/workers';
import { StopSignal } from '../store/stop-signal.js';
import { EnvironmentsService } from '../environments/environments.service.js';
import { InspectionService } from './inspection.service.js';

it.each([new WorkerExitedError({ code: null, signal: 'SIGKILL' }), new Error('the sandbox is closed')])(
  'lets the client repeat an inspection that the shutdown has interrupted: %s',
  async (error) => {
    const stop = new StopSignal();
    const inspect = (): Promise<never> => {
      stop.abort();
      return Promise.reject(error);
    };
    const workers = { node: 'n1', pools: { inspect } } as never;
    const service = new InspectionService({} as never, workers, new EnvironmentsService({} as never), stop);
    await expect(service.inspect({ filename: 'job.js', codeText: '' })).rejects.toMatchObject({ status: 503 });
  },
);

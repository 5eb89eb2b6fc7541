import { type Env, SystemClock, createId } from '@das/platform';
import { ExecutorSettings } from '../config.js';
import type { VariablesService } from '../workers/variables.service.js';
import { WorkersService } from '../workers/workers.service.js';
import { node, quiet, quietLog } from './fixtures.js';

/** Returns the provider of the workers, without a Nest application. It has not started yet. */
export function createWorkers(env: Env): WorkersService {
  const variables = { load: quiet } as VariablesService;
  return new WorkersService(node, new SystemClock(), createId, quietLog, env, new ExecutorSettings(env), variables);
}

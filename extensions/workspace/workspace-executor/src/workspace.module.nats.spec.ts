// @tier ci
import { join } from 'node:path';
import { Flusher } from '@das/local-workspaces';
import { natsServer, until } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { quietLog } from '../../../../apps/executor/src/testing/fixtures.js';
import { startExecutor } from '../../../../apps/executor/src/testing/test-executor.js';
import { WorkersService } from '../../../../apps/executor/src/workers/workers.service.js';
import { MountEnvironments } from './environments/mount-environments.js';
import { ExtentCache } from './remote/extent-cache.js';
import { RemoteJobs } from './remote/remote-jobs.js';
import { WorkspaceModule } from './workspace.module.js';

const nats = natsServer();
let steps: string[];
let errors: string[];
let home: string;

/** Records when a method has finished. It begins only after the step `after`. */
function record<Name extends string>(
  step: string,
  owner: Record<Name, () => Promise<unknown>>,
  name: Name,
  after?: string,
) {
  const original = owner[name];
  jest.spyOn(owner as Record<string, typeof original>, name as string).mockImplementation(async function (
    this: unknown,
  ) {
    if (after !== undefined) await until(() => steps.includes(after));
    await original.call(this);
    steps.push(step);
  } as never);
}

function start(settings: Record<string, string> = {}) {
  const log = { ...quietLog, error: (_: unknown, message: string) => void errors.push(message) };
  return startExecutor(nats(), { DAS_HOME: home, DAS_SANDBOX: 'none', ...settings }, log, [WorkspaceModule]);
}

beforeEach(() => {
  needs('python');
  home = createTestFolder();
  steps = [];
  errors = [];
  record('workers', WorkersService.prototype, 'close');
});
afterEach(() => jest.restoreAllMocks());

describe('an executor with this extension', () => {
  it('opens nothing at its start that only remote parts need', async () => {
    const probe = jest.spyOn(MountEnvironments.prototype, 'findObstacle');
    const openCache = jest.spyOn(ExtentCache, 'open');
    await (await start()).close();
    expect(probe).not.toHaveBeenCalled();
    expect(openCache).not.toHaveBeenCalled();
  });

  it('leaves no workers if the login of an SSH host cannot be read', async () => {
    await expect(start({ DAS_LOGIN_FILE: join(home, 'login') })).rejects.toThrow(/ENOENT.*login/);
    expect(steps).toEqual(['workers']);
    expect(errors).toEqual([]);
  });

  it('closes the remote jobs and mounts while the workers stop, and then the template and the flusher', async () => {
    record('remote jobs', RemoteJobs.prototype, 'close', 'workers');
    record('mounts', MountEnvironments.prototype, 'close', 'remote jobs');
    record('template', MountEnvironments.prototype, 'stopTemplate');
    record('flusher', Flusher.prototype, 'close');
    await (await start()).close();
    expect(steps).toEqual(['workers', 'remote jobs', 'mounts', 'template', 'flusher']);
  });
});

import type { LaunchContext, Launcher } from '@das/sandbox';
import type { FolderAccess } from './folder-access.js';
import { withVenvFolders } from './venv-access.js';

it('gives the workers of an environment another sandbox after the environment was created again', async () => {
  const access = { grant: async (job: string) => ({ job }) } as unknown as FolderAccess;
  const launcher = { launch: async (_: unknown, { folders }: LaunchContext) => folders } as unknown as Launcher;
  const launch = (key: string): Promise<unknown> => {
    const venv = { folder: '/venv', interpreter: '/venv/bin/python3', reads: ['/venv'], key };
    return withVenvFolders(launcher, venv, access).launch({ file: '', args: [], env: {} }, {} as LaunchContext);
  };
  expect(await launch('first')).toEqual(await launch('first'));
  expect(await launch('second')).not.toEqual(await launch('first'));
});

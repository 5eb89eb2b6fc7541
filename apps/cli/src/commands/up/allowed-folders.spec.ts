import type { Context } from '../../context.js';
import { selectSettings } from '../../core/saved-start.js';
import { withAllowedFolders } from './allowed-folders.js';
import type { StartOptions } from './up-options.js';

const toSettings = (options: StartOptions): object => {
  const io = { cwd: '/usr', env: { HOME: '/etc', DAS_ALLOW_READ: '/var' } };
  return selectSettings(withAllowedFolders({ options, io } as unknown as Context<StartOptions>).io.env);
};

describe('--allow-read and --allow-write', () => {
  it('become absolute paths in the settings that a home saves', () =>
    expect(toSettings({ allowRead: ['bin', '~'], allowWrite: ['/usr/lib/'] })).toEqual({
      DAS_ALLOW_READ: '/usr/bin,/etc',
      DAS_ALLOW_WRITE: '/usr/lib',
    }));

  it.each(['/', 'missing'])('refuse %s', (path) =>
    expect(() => toSettings({ allowRead: [path] })).toThrow('not a folder for jobs'),
  );
});

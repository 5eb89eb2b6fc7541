import type { Context } from '../../context.js';
import { selectSettings } from '../../core/saved-start.js';
import { withNodeSettings } from './node-settings.js';
import type { StartOptions } from './up-options.js';

const toSettings = (options: StartOptions, env = {}): object => {
  const io = { cwd: '/usr', env: { HOME: '/etc', DAS_ALLOW_READ: '/var', ...env } };
  return selectSettings(withNodeSettings({ options, io } as unknown as Context<StartOptions>).io.env);
};

describe('options of nodes', () => {
  it('become absolute paths in the settings that a home saves', () =>
    expect(toSettings({ allowRead: ['bin', '~'], allowWrite: ['/usr/lib/'] })).toEqual({
      DAS_ALLOW_READ: '/usr/bin,/etc',
      DAS_ALLOW_WRITE: '/usr/lib',
    }));

  it.each(['DAS_TLS_KEY', 'DAS_BROKER_CA', 'DAS_PG_BIN'])('include %s with an absolute path', (name) =>
    expect(toSettings({}, { [name]: 'tls/node.key' })).toMatchObject({ [name]: '/usr/tls/node.key' }),
  );

  it('name GPUs and variables, but no values', () => {
    expect(toSettings({ gpuIds: '', env: ['HOME'] })).toMatchObject({ DAS_GPUS: 'none', DAS_SCRIPT_ENV: 'HOME' });
    expect(() => toSettings({ env: ['A=secret'] })).toThrow('takes no value');
    expect(() => toSettings({ env: ['MISSING'] })).toThrow('not set');
  });

  it('set the slots and the switches, and replace the variable of the shell', () => {
    const settings = toSettings({ slots: '0', split: true }, { DAS_SLOTS: '4' });
    expect(settings).toMatchObject({ DAS_SLOTS: '0', DAS_NODE_PROCESSES: 'split' });
    for (const slots of ['many', '1025']) expect(() => toSettings({ slots })).toThrow(slots);
  });

  it.each(['/', 'missing'])('refuse %s', (path) =>
    expect(() => toSettings({ allowRead: [path] })).toThrow('not a folder for jobs'),
  );
});

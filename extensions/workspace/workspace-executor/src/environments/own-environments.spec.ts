import type { JobSpec } from '@das/contracts';
import { readTimeZone } from '@das/platform/basics';
import { type OwnContext, type OwnSettings, checkTimeZone, createOwnEnvironment } from './own-environments.js';

const context = { node: 'lab', limits: { total: {} } } as OwnContext;
const spec = { job: 'j-1', language: 'command', command: {}, options: {} } as JobSpec;
const create = (settings: Partial<OwnSettings>) =>
  createOwnEnvironment(context, spec, { folder: '/', umask: 0, limits: {}, variables: {}, secrets: [], ...settings });
const readZone = async (settings: Partial<OwnSettings>) =>
  (await create(settings)).script.ownEnvironment?.variables?.['TZ'];

describe('an item of a workspace job', () => {
  it('gets the zone of its submitter if the node would give it another one', async () => {
    expect(await readZone({ timeZone: readTimeZone({}) })).toBeUndefined();
    expect(await readZone({ timeZone: 'Pacific/Chatham' })).toBe('Pacific/Chatham');
    expect(await readZone({ timeZone: 'Pacific/Chatham', variables: { TZ: ':/etc/localtime' } })).toBe(
      'Pacific/Chatham',
    );
  });

  it('does not run on a host that lacks this zone', () => {
    expect(() => checkTimeZone({ timeZone: 'Mars/Olympus' })).toThrow('lacks your time zone');
  });
});

import { createTestFolder } from '@das/testing/folder';
import { createContext } from '../../context.js';
import type { ProcessIo } from '../../process-io.js';
import { withNodeSettings } from './node-settings.js';
import { applySavedStart, saveStart } from './saved-start.js';
import type { StartOptions } from './up-options.js';

describe('the options and settings of a start', () => {
  let home: string;
  let notes: string[];
  beforeEach(async () => {
    home = createTestFolder();
    notes = [];
    const env = { DAS_SLOTS: '4', DAS_DATABASE_URL: 'postgres://u:pw@h/d', DAS_TOKEN: 't', DAS_URL: 'u', PATH: '/bin' };
    await start({ nodes: '2', split: true, detach: true }, env);
  });

  async function start(options: StartOptions, env: ProcessIo['env'] = {}): Promise<[StartOptions, ProcessIo['env']]> {
    const io = { env, err: (line: string) => void notes.push(line) } as ProcessIo;
    const context = await applySavedStart(withNodeSettings(createContext(io, options)), 'up', home);
    await saveStart(context, 'up', home);
    return [context.options, context.io.env];
  }

  it('apply again at the next start, with a note that shows no password', async () => {
    expect(await start({})).toEqual([
      { nodes: '2' },
      { DAS_NODE_PROCESSES: 'split', DAS_SLOTS: '4', DAS_DATABASE_URL: 'postgres://u:pw@h/d' },
    ]);
    expect(notes).toEqual([expect.stringContaining(': --nodes 2 --slots 4 DAS_DATABASE_URL=… --split (')]);
  });

  it('are replaced by given values, and an empty variable is forgotten', async () => {
    await start({ nodes: '5' }, { DAS_SLOTS: '1', DAS_DATABASE_URL: '' });
    expect(notes).toEqual([expect.stringContaining(': --split (')]);
    expect(await start({})).toEqual([{ nodes: '5' }, { DAS_NODE_PROCESSES: 'split', DAS_SLOTS: '1' }]);
  });

  it('cause a warning and are not saved if their name is unknown', async () => {
    await start(
      { reset: true, yes: true },
      { DAS_SLOT: '1', DAS_COLOUR: 'red', DAS_NODE_PROGRAM: 'node.js', DAS_EMPTY: '' },
    );
    expect(await start({})).toEqual([{}, {}]);
    expect(notes).toEqual([
      'warning: DAS_SLOT is not a setting and has no effect; did you mean DAS_SLOTS?',
      'warning: DAS_COLOUR is not a setting and has no effect; docs/reference/settings.md lists every setting',
    ]);
  });

  it('cause a warning if DAS_BIND differs from --bind', async () => {
    await start({ reset: true, yes: true, bind: '0.0.0.0' }, { DAS_BIND: '0.0.0.0' });
    await start({ reset: true, yes: true }, { DAS_BIND: '0.0.0.0' });
    expect(await start({})).toEqual([{}, {}]);
    expect(notes).toEqual([expect.stringMatching(/^warning: DAS_BIND .* 127\.0\.0\.1; use --bind 0\.0\.0\.0/)]);
  });

  it('include the port of the relay', async () => {
    await start({ reset: true, yes: true, relayPort: '7422' });
    expect(await start({})).toEqual([{ relayPort: '7422' }, {}]);
    expect(notes).toEqual([expect.stringContaining(': --relay-port 7422 (')]);
  });

  it('are not forgotten without a confirmation if they name the database', async () => {
    await expect(start({ reset: true })).rejects.toThrow('--reset would forget DAS_DATABASE_URL,');
    await start({ reset: true }, { DAS_DATABASE_URL_FILE: '/url' });
    await start({ reset: true }, { DAS_DATABASE_URL_FILE: '' });
    await start({ reset: true });
  });

  it('are forgotten after --reset', async () => {
    await start({ reset: true, yes: true });
    expect(await start({})).toEqual([{}, {}]);
    expect(notes).toEqual([]);
  });
});

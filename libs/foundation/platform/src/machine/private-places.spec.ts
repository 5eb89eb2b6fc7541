import { mkdirSync, readdirSync, rmdirSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { listPrivatePlaces, recordHome } from './private-places.js';

it('counts the started homes as private places until they are deleted', async () => {
  const env = { HOME: createTestFolder() };
  const at = (name: string): string => join(env.HOME, name);
  const start = async (name: string): Promise<void> => {
    mkdirSync(at(name), { recursive: true });
    await recordHome(at(name), env, at('tmp'));
  };
  for (const name of ['a', 'b', 'b', 'tmp/c']) await start(name);
  rmdirSync(at('a'));
  expect(await listPrivatePlaces(env)).toEqual(
    ['.ssh', '.config/das', '.cache/das/ssh/nodes', '.local/state/das', 'b'].map(at),
  );
  await start('b');
  expect(readdirSync(at('.local/state/das/.homes'))).toHaveLength(1);
});

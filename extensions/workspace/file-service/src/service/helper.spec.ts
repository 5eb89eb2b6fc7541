// @tier ci
import { execFileSync } from 'node:child_process';
import { closeSync, openSync, writeFileSync } from 'node:fs';
import { createTestFolder } from '@das/testing/folder';
import { createHelperCommand } from '@das/local-workspaces';

/** Root could open every file for writing. */
const withoutOverride = process.getuid!() === 0 ? ['setpriv', '--bounding-set=-dac_override', '--inh-caps=-all'] : [];

it('finds out whether a read-only file is open', () => {
  const folder = createTestFolder();
  const parts = ['closed', 'open'].map((name) => {
    const path = `${folder}/${name}`;
    writeFileSync(path, 'old', { mode: 0o444 });
    writeFileSync(`${path}.draft`, '');
    return { draft: `${path}.draft`, progress: `${path}.progress`, rewritten: [], saved: [path] };
  });
  const [program, ...args] = [
    ...withoutOverride,
    ...createHelperCommand('extensions/workspace/file-service/python/replay.py', 'file helper').flat(),
  ];
  const descriptor = openSync(`${folder}/open`, 'r');

  const reply = execFileSync(program!, args, { input: JSON.stringify({ ask: 'prepare', parts }), encoding: 'utf8' });
  closeSync(descriptor);

  expect(JSON.parse(reply)).toEqual({ value: [{}, { openPath: `${folder}/open` }] });
});

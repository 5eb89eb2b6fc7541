import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { SystemClock } from '@das/platform';
import { createTestFolder } from '@das/testing/folder';
import { installPackages } from './pip.js';

it('the message of pip contains no password and no token of the package index', async () => {
  const home = createTestFolder();
  const python = join(home, 'python');
  // pip prints the complete URL, the path of a failed request, and the addresses of files.
  const message = '$PIP_INDEX_URL failed: /pt_Ab12-Cd34/simple/x/, https://index.example/pt_Ab12-Cd34/x.whl';
  await writeFile(python, `#!/bin/sh\necho "${message}" >&2; exit 1\n`, { mode: 0o755 });
  const sources = { findLinks: undefined, indexUrl: 'https://me:pw@index.example/pt_Ab12-Cd34/simple' };
  expect(await installPackages(python, { file: 'r.txt', target: home, home }, sources, new SystemClock())).toBe(
    'https://index.example/…/simple failed: /…/simple/x/, https://index.example/…/x.whl',
  );
});

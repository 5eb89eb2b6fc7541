// @tier release
// npm installs the last commit of this clone. It needs the registry, and builds the whole project.
import { chownSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { startProcess } from '../support/command-line.js';
import { needsCluster, repository } from '../support/harness.js';
import { InstalledPackage } from '../support/installed-package.js';

needsCluster();
needs('git', 'mount');

const buildMs = 1_800_000;

it(
  'a project that depends on the repository has a `das` for a user who cannot write there',
  async () => {
    const project = createTestFolder();
    const home = createTestFolder();
    writeFileSync(join(project, 'package.json'), '{}');
    const install = `chmod 755 . && npm install --prefer-offline "git+file://$0#$(git -C "$0" rev-parse HEAD)"`;
    // The tools of the build leave a cache in the temporary folder.
    const env = { ...process.env, NODE_ENV: undefined, NODE_OPTIONS: undefined, TMPDIR: createTestFolder() };
    expect(await startProcess(['sh', '-c', install, repository], project, env).ended).toMatchObject({ code: 0 });
    chownSync(home, 65_534, 65_534);
    const das = join(project, 'node_modules/.bin/das');
    const line = `trap '${das} down >&2' EXIT; ! [ -w ${project} ] && ${das} run echo ::: hello`;
    expect(await new InstalledPackage(home).run(line)).toBe('hello\n');
  },
  buildMs,
);

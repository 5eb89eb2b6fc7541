import { execFileSync } from 'node:child_process';
import { realpathSync } from 'node:fs';
import { createTestFolder } from '@das/testing/folder';
import { chooseProject } from '@das/transfer-folders';
import type { Inspector } from '../inspector.js';
import { withWalker } from '../walker.js';
import { openProjectDisk } from './project-disk.js';

const permitAll = { look: () => ({ zone: 'work' }) } as unknown as Inspector;

it('sends a closed root and the working directory, but nothing else of a closed folder between them', () => {
  const root = realpathSync(createTestFolder());
  const folder = `${root}/closed/open/w`;
  const setup = 'mkdir -p closed/{d,open/w}; touch f closed/{f,d/f,open/f,open/w/f}; chmod 700 . closed closed/open/w';
  execFileSync('bash', ['-ec', `umask 022; ${setup}`], { cwd: root });

  const { paths, omissions } = withWalker((walker) =>
    chooseProject(root, folder, openProjectDisk(root, folder, permitAll, walker)),
  );

  expect(paths.toSorted()).toEqual([`${folder}/f`, `${root}/f`]);
  expect(omissions.map(({ reason }) => reason)).toEqual(['closed', 'closed', 'closed']);
});

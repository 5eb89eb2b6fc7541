// @tier release
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { needsCluster, writeFiles } from '../support/harness.js';
import { createHomeRunner } from './home-runner.js';
import { Installation, versions } from './next-version.js';

needsCluster();

const installations = { current: new Installation('current'), next: new Installation('next') };
const oldFolder = createTestFolder();
const newFolder = createTestFolder();
const files = createTestFolder();
const use = (build: keyof typeof installations, folder: string) => {
  const { env, program } = installations[build];
  return createHomeRunner(folder, () => ['env', `DAS_NODE_PROGRAM=${env.DAS_NODE_PROGRAM}`, process.execPath, program]);
};
let job: string;

afterAll(() => Promise.all([oldFolder, newFolder].map((folder) => use('next', folder).attempt(['down']))));

it('backs up a running and a stopped home of an older version, and does not migrate it', async () => {
  const current = use('current', oldFolder);
  const next = use('next', oldFolder);
  await writeFiles(oldFolder, { 'job.py': 'def map(item):\n    return item * 2\n' });
  await current.run(['up', '--detach']);
  job = await current.run(['run', 'job.py', '--range', '0:3', '--detach']);
  await current.run(['results', job]);
  await next.run(['cluster', 'backup', join(files, 'running.tar.gz')]);
  await current.run(['down']);
  await next.run(['cluster', 'backup', join(files, 'stopped.tar.gz')]);
  // The older version would refuse a migrated database.
  await current.run(['up', '--detach']);
  await current.run(['down']);
});

it('migrates an older backup at the first start, so that the older version refuses a backup of the result', async () => {
  const next = use('next', newFolder);
  const back = use('current', createTestFolder());
  await next.run(['cluster', 'restore', join(files, 'running.tar.gz')]);
  await next.run(['up', '--detach']);
  await next.run(['cluster', 'backup', join(files, 'next.tar.gz')]);
  const { code, stderr } = await back.attempt(['cluster', 'restore', join(files, 'next.tar.gz')]);
  expect(code).toBe(1);
  expect(existsSync(back.home)).toBe(false);
  expect(stderr).toContain(`nothing was restored; install version ${versions.next}`);
  expect(await next.run(['results', job])).toBe('0\n2\n4');
});

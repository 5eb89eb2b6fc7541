import { mkdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { JobSpec } from '@das/contracts';
import { createTestFolder } from '@das/testing/folder';
import { findWorkerKey } from './worker-key.js';

describe.each(['read', 'write', 'venv'])('the worker key of a job with the option %s', (option) => {
  const createFinder = (path: string) => (job: string) => {
    const options = { [option]: option === 'venv' ? path : [path] };
    return findWorkerKey({ job, workerKey: 'key', options } as unknown as JobSpec);
  };

  it('stays while the content of the folder changes, and changes when the folder is replaced', async () => {
    const folder = join(createTestFolder(), 'data');
    const findKey = createFinder(folder);
    mkdirSync(folder);
    const key = await findKey('first');
    writeFileSync(join(folder, 'file'), '');
    expect(await findKey('second')).toBe(key);
    renameSync(folder, `${folder}.old`);
    mkdirSync(folder);
    expect(await findKey('third')).not.toBe(key);
  });

  it('changes with the target of a link', async () => {
    const link = join(createTestFolder(), 'current');
    symlinkSync(createTestFolder(), link);
    const key = await createFinder(link)('first');
    rmSync(link);
    symlinkSync(createTestFolder(), link);
    expect(await createFinder(link)('second')).not.toBe(key);
  });

  it('belongs to that job alone while the folder is missing', async () => {
    const findKey = createFinder(join(createTestFolder(), 'missing'));
    expect(await findKey('second')).not.toBe(await findKey('first'));
  });
});

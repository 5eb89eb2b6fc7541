import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { OutputError } from '../../process-io.js';
import { checkOutputFolder } from './output-folder.js';

describe('the check of the folder for output files', () => {
  let cwd: string;
  beforeEach(() => {
    cwd = createTestFolder();
    writeFileSync(join(cwd, 'file'), '');
  });

  it.each([undefined, '.', 'new', 'new/{#}/deep'])('accepts %s and creates nothing', async (folder) => {
    await checkOutputFolder({ outputDir: folder }, { cwd });
    expect(readdirSync(cwd)).toEqual(['file']);
  });

  it.each(['file', 'file/{#}'])('rejects %s, because a file has this name', async (folder) => {
    const message = `${folder} cannot be written (${join(cwd, 'file')} is a file)`;
    await expect(checkOutputFolder({ outputDir: folder }, { cwd })).rejects.toThrow(new OutputError(message));
  });

  it('rejects --overwrite without a folder', async () => {
    await expect(checkOutputFolder({ overwrite: true }, { cwd })).rejects.toThrow('without --output-dir');
  });

  it('rejects a folder that cannot be created', async () => {
    needs('linux');
    await expect(checkOutputFolder({ outputDir: '/proc/new' }, { cwd })).rejects.toThrow('/proc/new cannot be written');
  });
});

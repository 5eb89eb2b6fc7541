import { mkdirSync } from 'node:fs';
import { createTestFolder } from '@das/testing/folder';
import type { ProcessIo } from '../process-io.js';
import { describeMissingIncludes, expandIncludes } from './create-manifest.js';

it('notes each path of --include that items should read, but that does not exist', async () => {
  const cwd = createTestFolder();
  mkdirSync(`${cwd}/genomes`);
  const include = ['genomes', 'gen*', 'new:rw', 'genome', '*.csv'];
  const io = { cwd, env: {} } as ProcessIo;
  expect(describeMissingIncludes(await expandIncludes({ include, io }), io)).toEqual([
    `--include names ${cwd}/genome, which does not exist; did you mean ${cwd}/genomes?`,
    expect.stringContaining('*.csv, which does not exist; check the name'),
  ]);
});

// The programs in this folder must print the same with a local pool and with das_node.
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { pythons, runChecked } from '../pytest.js';

/** The last line of `compare.py` if all of at least 10 programs agree. */
export const allAgree = /^(\d{2,}) of \1 programs agree$/m;

/** A worker loses its variables if another program needs its slot. */
export const slots = 12;

/** Runs `compare.py`, which describes the arguments. */
export async function compareCorpus(env: NodeJS.ProcessEnv, keywords: string, files = '*.txt'): Promise<void> {
  const folder = createTestFolder();
  const words = [pythons.debian, join(__dirname, 'compare.py'), folder, keywords, files];
  expect(await runChecked(words, folder, env)).toMatch(allAgree);
}

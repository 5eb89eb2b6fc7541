// The programs in this folder must print the same with a local pool and with das_node.
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { pythonClusterForTests, pythons, runChecked } from '../pytest.js';

/** The last line of `compare.py` if all of at least 60 programs agree. */
export const allAgree = /^([6-9]\d|\d{3}) of \1 programs agree$/m;

/** A worker loses its variables if another program needs its slot. */
export const slots = 12;

/** Declares a test that runs the corpus on a cluster of its own. */
export function compareCorpus(title: string, sandbox: boolean): void {
  const { getEnv } = pythonClusterForTests(pythons.debian, {
    nodes: 1,
    slots,
    sandbox,
  });
  it(`${title}, das_node gives the answers of a local pool`, async () => {
    const folder = createTestFolder();
    const words = [pythons.debian, join(__dirname, 'compare.py'), folder, JSON.stringify({ sandbox })];
    expect(await runChecked(words, folder, getEnv())).toMatch(allAgree);
  });
}

// @tier release
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { browserForTests } from '../support/browser.js';
import { clusterForTests, repository, until } from '../support/harness.js';
import { comparePicture, jobs, showPages } from '../support/page-pictures.mjs';

/** Maximum difference between a page and its picture. Other data causes up to 0.15, and most broken layouts more than 0.2. */
const differenceMax = 0.18;
/**
 * The pages that are compared with their pictures. The page of a running job is not among them, because its timeline looks different at every
 * moment.
 */
const pictures = ['cluster', 'jobs', 'submit'];

describe('the web page', () => {
  const getBrowser = browserForTests();
  const running = clusterForTests({ nodes: 3, slots: 4 });

  it('looks like its pictures in the documentation', async () => {
    const ids = [];
    for (const body of jobs) ids.push((await running.node(1).submit(body)).id);
    const shown = { url: running.node(1).url, token: running.cluster.token, job: ids[0]!, names: pictures };
    await showPages(getBrowser(), shown, async (tab, file) => {
      const recorded = await readFile(join(repository, 'docs/images', file));
      await until(`${file} is similar to the page`, async () => (await comparePicture(tab, recorded)) < differenceMax);
    });
  });
});

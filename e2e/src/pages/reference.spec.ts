// @tier release
import { machineForTests } from './machine.js';
import { followSteps, listPages, listSteps, readPage } from './page.js';

const pages = listPages('docs/reference').filter((page) =>
  readPage(page).includes('<!-- Tested by e2e/src/pages/reference.spec.ts -->'),
);

describe('the examples of a reference page work in an empty folder (needs bubblewrap)', () => {
  const openTerminal = machineForTests();

  it.each(pages)('%s', async (page) => {
    const { folder, shell } = openTerminal();
    await followSteps(listSteps(readPage(page)), folder, shell);
  });
});

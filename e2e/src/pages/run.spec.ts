// @tier release
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { needs } from '@das/testing/run';
import { machineForTests } from './machine.js';
import { followSteps, listPages, listSteps, readPage } from './page.js';

needs('dask', 'genomics', 'jq', 'pandas', 'pillow', 'scikit-learn');

const key = 'sk-of-the-guide';
const countries: Readonly<Record<string, string>> = { '/1': 'BR', '/2': 'KE', '/3': 'NZ' };
const service = createServer(({ url = '', headers }, response) => {
  response.statusCode = headers.authorization === `Bearer ${key}` ? 200 : 401;
  response.end(JSON.stringify({ country: countries[url] }));
});

/** Shell lines that provide what a page asks the reader to bring or to download. `$SERVICE` is the URL of the service above. */
const inputs: Readonly<Record<string, string>> = {
  'e2e/src/pages/cases/packages.md':
    'python3 -m venv --without-pip --system-site-packages venv && mkdir node_modules && cp -r $CLONE/node_modules/zod node_modules',
  // The cluster is then not in the default home.
  'docs/guides/integrate/rest.md': 'DAS_HOME=~/.local/state/das/$(hostname); HOME=$PWD',
  'e2e/src/pages/cases/rest-programs.md': 'DAS_HOME=~/.local/state/das/$(hostname); HOME=$PWD',
  'docs/guides/jobs/tables.md': `API_KEY=${key}; printf '%s\\n' id,url 1,$SERVICE/1 2,$SERVICE/2 3,$SERVICE/3 > rows.csv`,
};

const pages = listPages(
  'docs/concepts',
  'docs/guides',
  'docs/coming-from',
  'docs/troubleshooting.md',
  'e2e/src/pages/cases',
).filter((page) => {
  const text = readPage(page);
  return listSteps(text).length > 0 && !text.includes('<!-- Tested by ');
});

describe('each page works alone in an empty folder (needs bubblewrap)', () => {
  const openTerminal = machineForTests();
  beforeAll(() => once(service.listen(0, '127.0.0.1'), 'listening'));
  afterAll(() => once(service.close(), 'close'));

  it.each(pages)('%s', async (page) => {
    const { folder, shell } = openTerminal();
    const url = `http://127.0.0.1:${(service.address() as AddressInfo).port}`;
    expect(await shell(`SERVICE=${url}; ${inputs[page] ?? ''}`)).toMatchObject({ code: 0 });
    await followSteps(listSteps(readPage(page)), folder, shell);
  });
});

// @tier ci
import { chmodSync, existsSync, mkdirSync, readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import type { ServerResponse } from 'node:http';
import { basename, join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { startTestServer } from '@das/testing/http';
import { needs } from '@das/testing/run';
import { getFileName } from './core/pins.js';
import { installPins } from './install.js';
import { findPin, installPrograms } from './programs.js';

needs('mirror');

/** The smallest program. */
const pin = findPin('bubblewrap')!;
function readArchive(url: string): Buffer {
  const { sha256 } = pin.archives.find((archive) => getFileName(archive) === basename(url))!;
  return readFileSync(join(process.env['DAS_TEST_DOWNLOADS']!, sha256));
}

async function prepare(reply = (response: ServerResponse, content: Buffer): unknown => response.end(content)) {
  const folder = createTestFolder();
  const requests: string[] = [];
  const url = await startTestServer((request, response) => {
    requests.push(request.url!);
    reply(response, readArchive(request.url!));
  });
  const isInstalled = (): boolean => existsSync(join(folder, pin.id, 'bin/bwrap'));
  return { folder, requests, url, isInstalled, env: { DAS_PROGRAMS_DIR: folder, DAS_CONDA_MIRROR: url } };
}

it('downloads once for all calls of a process', async () => {
  const { env, requests, isInstalled } = await prepare();
  await Promise.all([1, 2].map(() => installPrograms([pin], { env })));
  expect(isInstalled()).toBe(true);
  expect(requests.length).toEqual(pin.archives.length);
});

it('keeps the mode of a folder that it has not created', async () => {
  const { env, folder } = await prepare();
  chmodSync(folder, 0o1777);
  await installPrograms([pin], { env });
  expect(statSync(folder).mode & 0o7777).toBe(0o1777);
});

it('leaves one folder after two installations at once', async () => {
  const { env, folder } = await prepare();
  await Promise.all([1, 2].map(() => installPins([pin], folder, { env })));
  expect(readdirSync(folder)).toEqual([pin.id]);
});

it.each([
  ['wrong checksum', (content: Buffer) => Buffer.alloc(content.length)],
  ['too large', (content: Buffer) => Buffer.concat([content, content])],
])('installs nothing from a bad file: %s', async (message, change) => {
  const { env, folder } = await prepare((response, content) => response.end(change(content)));
  await expect(installPrograms([pin], { env })).rejects.toThrow(message);
  expect(readdirSync(folder)).toEqual(['downloads']);
});

it('leaves nothing after an abort', async () => {
  const { env, folder } = await prepare((response, content) => response.write(content.subarray(0, 9)));
  const abort = new AbortController();
  const onProgress = (): void => abort.abort(new Error('enough'));
  await expect(installPrograms([pin], { env, signal: abort.signal, onProgress })).rejects.toThrow('enough');
  expect(readdirSync(folder)).toEqual([]);
});

it('uses a proxy, except for the hosts of NO_PROXY', async () => {
  const proxy = await prepare();
  const direct = await prepare();
  await installPrograms([pin], { env: { ...direct.env, HTTP_PROXY: proxy.url, NO_PROXY: '127.0.0.1' } });
  expect(proxy.requests).toEqual([]);
  await installPrograms([pin], { env: { ...proxy.env, DAS_CONDA_MIRROR: direct.url, HTTP_PROXY: proxy.url } });
  expect(proxy.requests[0]).toContain(direct.url);
});

it('lists the files to bring, and then installs them without a network', async () => {
  const { env, folder, isInstalled } = await prepare((response) => response.destroy());
  const list = join(folder, 'downloads/urls.txt');
  await expect(installPrograms([pin], { env })).rejects.toMatchObject({ hint: expect.stringContaining(list) });
  for (const url of readFileSync(list, 'utf8').trim().split('\n'))
    writeFileSync(join(folder, 'downloads', basename(url)), readArchive(url));
  await installPrograms([pin], { env });
  expect(isInstalled()).toBe(true);
});

it('refuses a brought file with another checksum', async () => {
  const { env, folder } = await prepare();
  mkdirSync(join(folder, 'downloads'));
  writeFileSync(join(folder, 'downloads', getFileName(pin.archives[0]!)), 'other');
  await expect(installPrograms([pin], { env })).rejects.toThrow('wrong checksum');
});

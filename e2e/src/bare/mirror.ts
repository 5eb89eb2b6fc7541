import { createReadStream, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { pipeline } from 'node:stream';
import { locateFile } from '@das/kernel/installation';
import { startTestServer } from '@das/testing/http';

type Lock = Record<string, Record<string, { archives: Array<{ urls: [string]; sha256: string }> }>>;

/** Returns the files that the test runner has downloaded for `needs('mirror')`, by their public names. */
export function listMirroredFiles(): Map<string, string> {
  const lock = JSON.parse(readFileSync(locateFile('libs/launcher/binary-installer/lock.json'), 'utf8')) as Lock;
  const archives = Object.values(lock[process.arch] ?? {}).flatMap((pin) => pin.archives);
  return new Map(
    archives.map(({ urls, sha256 }) => [basename(urls[0]), join(process.env['DAS_TEST_DOWNLOADS']!, sha256)]),
  );
}

/** Serves the downloads of `das` on loopback until the test file ends, and returns the variables with which `das` uses them. */
export async function startMirror(): Promise<{ DAS_CONDA_MIRROR: string; DAS_DEBIAN_MIRROR: string }> {
  const files = listMirroredFiles();
  const url = await startTestServer((request, response) => {
    const file = files.get(basename(request.url ?? ''));
    if (file === undefined) response.writeHead(404).end();
    else pipeline(createReadStream(file), response, () => undefined);
  });
  return { DAS_CONDA_MIRROR: url, DAS_DEBIAN_MIRROR: url };
}

// @tier release
// @needs system-python
import { once } from 'node:events';
import { chmodSync, mkdirSync, readFileSync, readdirSync, statSync } from 'node:fs';
import { type RequestListener, createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { SystemClock, createId, readDownloadTrust } from '@das/platform/basics';
import { type Sandbox, Scratch, WorkerReaper, findPython, getProbeUid, openSandbox } from '@das/sandbox';
import { testNodeLimits } from '@das/sandbox/testing';
import { createWheel } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import { startTlsTestServer } from '@das/testing/http';
import { needs } from '@das/testing/run';
import { getWorkerModules } from '@das/workers';
import { type PipOptions, installPackages } from './pip.js';

needs('python', 'pip', 'bubblewrap');

const clock = new SystemClock();
const uidBase = 64_000;
const testMs = 120_000;
const wheelName = 'tiny_das-1.0-py3-none-any.whl';
const data = 'x'.repeat(3_000_000);

describe.each(['bwrap', 'landlock'] as const)('pip in the sandbox %s', (choice) => {
  let folder: string;
  let opened: Sandbox;
  let options: PipOptions;
  let host: string;
  const serveIndex: RequestListener = ({ url = '' }, response) => {
    if (url.endsWith(wheelName)) response.end(readFileSync(join(folder, 'wheels', wheelName)));
    else if (url.endsWith('.whl')) response.writeHead(404).end();
    else
      response
        .setHeader('content-type', 'text/html')
        .end(`<a href="${wheelName}"></a><a href="lost-1-py3-none-any.whl"></a>`);
  };
  const index = createServer(serveIndex);
  const install = (text: string, sources: Partial<PipOptions['sources']> = {}, target = createId()) =>
    installPackages(text, join(folder, target), { ...options, sources: { ...options.sources, ...sources } });

  beforeAll(async () => {
    folder = createTestFolder();
    chmodSync(folder, 0o711);
    for (const name of ['wheels', 'scratch', 'code', 'shared']) mkdirSync(join(folder, name));
    createWheel(join(folder, 'wheels'), { 'tiny_data/großes.txt': data });
    const uid = process.getuid?.() === 0 ? getProbeUid(uidBase) : undefined;
    const python = await findPython({ chosen: '/usr/bin/python3', path: '', uid, clock });
    const root = join(folder, 'scratch');
    const codeRoot = join(folder, 'code');
    const places = { root, codeRoot, shared: { readable: [join(folder, 'shared')], writable: [] } };
    opened = await openSandbox({
      ...places,
      choice,
      python,
      clock,
      loadModules: getWorkerModules,
      probe: async () => {},
    });
    const reaper = new WorkerReaper(python.path, uidBase, root, { clock, onUnbounded: () => undefined });
    const sandbox = { launcher: opened.launcher, reaper, scratch: new Scratch(root), limits: testNodeLimits, createId };
    const { certificates } = await readDownloadTrust({});
    options = {
      python,
      clock,
      sandbox,
      certificates,
      sources: { findLinks: join(folder, 'wheels'), indexUrl: undefined },
    };
    await once(index.listen(0, '127.0.0.1'), 'listening');
    host = `127.0.0.1:${(index.address() as AddressInfo).port}`;
  }, testMs);
  afterAll(async () => {
    index.close();
    await opened.close();
    await options.sandbox.reaper.close();
  });

  it(
    'installs from a folder, and leaves nothing that belongs to its user',
    async () => {
      expect(await install('tiny-das', {}, 'target')).toBeUndefined();
      expect(statSync(join(folder, 'target/tiny_data/großes.txt'))).toMatchObject({
        size: data.length,
        uid: process.getuid?.(),
      });
      expect(readdirSync(join(folder, 'scratch')).filter((name) => name.startsWith('w-'))).toEqual([]);
    },
    testMs,
  );

  it(
    'installs from an index, and reports errors without its password and token',
    async () => {
      const sources = { findLinks: undefined, indexUrl: `http://me:pw@${host}/pt_Ab12-Cd34/simple` };
      expect(await install('tiny-das', sources)).toBeUndefined();
      const message = await install('lost', sources);
      expect(message).toContain(`${host}/…/simple/lost`);
      expect(message).not.toMatch(/pw@|pt_Ab12/);
    },
    testMs,
  );

  it(
    'trusts the authority of an index only if the node does',
    async () => {
      const { url, caFile } = await startTlsTestServer(serveIndex);
      const sources = { findLinks: undefined, indexUrl: `${url}/simple` };
      const { certificates } = await readDownloadTrust({ SSL_CERT_FILE: caFile });
      expect(
        await installPackages('tiny-das', join(folder, createId()), { ...options, sources, certificates }),
      ).toBeUndefined();
      expect(await install('tiny-das', sources)).toContain('CERTIFICATE_VERIFY_FAILED');
    },
    testMs,
  );

  it.each(['code', 'shared'])(
    'cannot read the folder %s, even if a line passes the parser',
    async (name) => {
      createWheel(join(folder, name));
      expect(await install(`file://${join(folder, name, wheelName)}`)).toMatch(
        /No such file|Permission denied|is invalid/,
      );
    },
    testMs,
  );

  it(
    'has no network without an index',
    async () => {
      expect(await install(`http://${host}/${wheelName}`)).toContain('Failed to establish');
    },
    testMs,
  );
});

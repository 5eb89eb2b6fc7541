import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import type { Cancel } from '@das/kernel';
import { FakeClock, until } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import type { WorkspaceManifest } from '../core/manifest.js';
import { readMachineFingerprint } from '../machine/read-fingerprint.js';
import { ManifestFolder, toWorkspaceId } from './manifest-folder.js';
import { createManifest, place as otherHost } from '../testing/manifests.js';
import { ClientWatch } from './client-watch.js';

const hourMs = 3_600_000;
const id = toWorkspaceId(createManifest().key);
let manifests: ManifestFolder;
let manifest: WorkspaceManifest;
let watch: ClientWatch;
let release: Cancel;
/** The clocks of the client and of its observer. */
let ofClient = new FakeClock();
let clock = new FakeClock();

beforeEach(async () => {
  // The path of the socket is longer than the kernel permits.
  manifests = new ManifestFolder({ HOME: join(createTestFolder(), 'long'.repeat(30)) });
  ofClient = new FakeClock();
  clock = new FakeClock();
  manifest = createManifest({ place: await readMachineFingerprint('/') });
  watch = new ClientWatch(manifests, clock);
  release = await manifests.create(manifest, ofClient);
});
afterEach(() => release());

const observeAfter = (ms: number) => (clock.advance(ms), watch.observe(manifest));

describe('a client on this machine', () => {
  it('is present without any heartbeat, and gone when it has ended its role', async () => {
    expect(await observeAfter(hourMs)).toBe('present');
    release();
    expect(await observeAfter(100)).toBe('gone');
  });

  it('is present after another process has taken over', async () => {
    const releaseFirst = release;
    release = await manifests.getClientLivenessFiles(id).hold(ofClient);
    releaseFirst();
    expect(await observeAfter(hourMs)).toBe('present');
  });

  it('is present while it is paused, even with a full queue, and gone after a kill', async () => {
    rmSync(join(manifests.path, `${id}.client`));
    const listen = `net.createServer().listen({ path: '${id}.client', backlog: 1 }, () => console.log('ready'))`;
    const child = spawn(process.execPath, ['-e', listen], {
      cwd: manifests.path,
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    const closed = once(child, 'close');
    try {
      await once(child.stdout, 'data');
      child.kill('SIGSTOP');
      for (let turn = 0; turn < 10; turn += 1) expect(await observeAfter(hourMs)).toBe('present');
    } finally {
      child.kill('SIGKILL');
      await closed;
    }
    expect(await observeAfter(100)).toBe('gone');
  });

  it('is never gone if its file system has no sockets', async () => {
    rmSync(join(manifests.path, `${id}.client`));
    expect(await observeAfter(0)).toBe('present');
    expect(await observeAfter(hourMs)).toBe('silent');
  });
});

describe('a client on another host', () => {
  beforeEach(() => {
    manifest = { ...manifest, place: otherHost };
  });

  it('is silent 15 s after its last heartbeat, but never gone', async () => {
    release();
    expect(await observeAfter(14_000)).toBe('present');
    expect(await observeAfter(1_000)).toBe('silent');
  });

  it('is present while its heartbeat changes, even if its clock is wrong', async () => {
    expect(await observeAfter(hourMs)).toBe('silent');
    ofClient.advance(2_000);
    await until(async () => (await manifests.getClientLivenessFiles(id).readHeartbeat()) === ofClient.now());
    expect(await observeAfter(3_000)).toBe('present');
    expect(await observeAfter(15_000)).toBe('silent');
  });
});

// @tier release
import { execFileSync, spawnSync } from 'node:child_process';
import { chmod, rm, rmdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Cluster, checkDiskSpace, freeDiskBytes, startCluster } from '@das/supervisor';
import { createTestFolder } from '@das/testing/folder';
import { needsAbility } from '@das/testing/run';
import { lines, needsCluster, script, until, waitForEnd, userHome } from '../support/harness.js';
import { Rest } from '../support/rest.js';

/**
 * Size of the disk (MB). `DAS_E2E_DISK_MB=3072` selects a larger one. The test first fills the disk with a file, except for `spareMb`. So
 * the results of the job fill a disk of any size.
 */
const diskMb = Number(process.env['DAS_E2E_DISK_MB'] ?? 600);
/** Space that is free when the job starts (MB). The results of the job need more. */
const spareMb = 90;
const items = 160;
const itemBytes = 1_000_000;
/** A script with large results. They contain random text, because Postgres would compress other text. */
const wide = `import random\ndef map(item):\n    return [item, random.Random(item).randbytes(${itemBytes / 2}).hex()]\n`;

const canMount = spawnSync('unshare', ['--mount', 'mount', '-t', 'tmpfs', 'tmpfs', '/mnt']).status === 0;
needsAbility('a tmpfs mount', canMount);
needsCluster();

describe('a cluster on a full disk (needs root, to mount a tmpfs)', () => {
  let disk: string;
  let cluster: Cluster | undefined;
  const messages: string[] = [];
  beforeAll(async () => {
    disk = createTestFolder();
    execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${diskMb}m`, 'tmpfs', disk]);
    await chmod(disk, 0o755);
  });
  afterAll(async () => {
    await cluster?.stop();
    execFileSync('umount', ['--lazy', disk]);
    await rmdir(disk);
  });

  it('keeps running, reports the full disk, and completes the job when the disk has free space again', async () => {
    const env = { ...process.env, ...userHome, DAS_SLOTS: '2' };
    const note = (line: string): void => void messages.push(line);
    cluster = await startCluster({ home: join(disk, 'home'), nodes: ['node-1', 'node-2'], env, note });
    const rest = new Rest(cluster.urls[0]!, cluster.token);
    const filler = join(disk, 'filler');
    const free = (await freeDiskBytes(disk)) ?? 0;
    await writeFile(filler, Buffer.alloc(Math.max(0, free - spareMb * 1024 * 1024)));
    const job = await rest.submit({ code: script(wide), input: { range: [0, items] } });
    await until('the supervisor reports the full disk', async () => messages.find((line) => /is full/.test(line)));
    // A server that fails because of the full disk can free some space. So the test also accepts a disk that is almost full.
    await until('the disk is full', async () => checkDiskSpace(disk));
    const urls = [...cluster.urls];
    await rm(filler);
    expect((await waitForEnd(rest, job.id)).state).toBe('succeeded');
    const found = (await rest.results(job.id)).trimEnd().split('\n');
    expect(found.map((line) => (JSON.parse(line) as [number, string])[0]).join('\n')).toBe(
      lines(items, (index) => index).trimEnd(),
    );
    expect(found.every((line) => line.length > itemBytes)).toBe(true);
    expect(cluster.urls).toEqual(urls);
  });
});

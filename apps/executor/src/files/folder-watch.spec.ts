// @tier ci
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { linkSync, mkdirSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { FakeClock } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import type { ExceededLimit } from '@das/workers';
import { measureDeletedFiles } from './folder-watch.js';
import { FolderWatch } from './folder-watch.js';
import { type FolderUsage, measureFolder, measureReserve } from './measure-folder.js';

const mib = 2 ** 20;

describe('the watch of the folder of a worker', () => {
  type Reading = Partial<FolderUsage> & {
    readonly reserve?: number;
    limits?: { scratchBytes: number; outputFileBytes: number };
    readonly deletedBytes?: number;
  };
  let reads = 0;
  /** Shows each reading to the watch for one second. Returns the first reason for which the worker is stopped. */
  async function watch(...readings: readonly Reading[]): Promise<ExceededLimit | undefined> {
    const clock = new FakeClock();
    const stops: ExceededLimit[] = [];
    let now: Reading = {};
    reads = 0;
    const worker = {
      place: { folder: '', account: undefined },
      process: { pid: 1 },
      items: { from: 3, to: 6 },
      stopAtLimit: (exceeded: ExceededLimit) => void stops.push(exceeded),
    };
    const disk = {
      measureFolder: async () => ({ isComplete: true, totalBytes: 0, scratchBytes: 0, outputBytes: new Map(), ...now }),
      measureDeletedFiles: async () => now.deletedBytes ?? 0,
      measureReserve: async () => ((reads += 1), now.reserve ?? 50),
    };
    new FolderWatch(worker, readings[0]?.limits ?? { scratchBytes: 10, outputFileBytes: 20 }, clock, disk).start();
    for (now of readings) for (let ms = 0; ms < 1_000; ms += 10) await clock.advanceAsync(10);
    return stops[0];
  }
  const toOutput = (sizes: Record<string, number>): Reading => ({ outputBytes: new Map(Object.entries(sizes)) });

  it('limits the scratch files together, and the output files of each item of the current part', async () => {
    expect(await watch({ scratchBytes: 10, ...toOutput({ 2: 99, 3: 20, 4: 20 }) })).toBeUndefined();
    expect(await watch({}, { scratchBytes: 11, reserve: 49.999 })).toEqual({ limit: 'scratch' });
    expect(await watch(toOutput({ 3: 1, 4: 21, 5: 1 }))).toEqual({ limit: 'outputFiles', item: 4 });
  });

  it('measures less often while the free space stays the same', async () => {
    const full = { scratchBytes: 11 };
    expect(await watch({}, full, full)).toBeUndefined();
    expect(await watch({}, full, full, full, full)).toEqual({ limit: 'scratch' });
  });

  it('measures a folder far below its limits only after a large change of the free space', async () => {
    const first = { limits: { scratchBytes: 2 ** 30, outputFileBytes: 2 ** 30 } };
    const full = { scratchBytes: 2 ** 31 };
    expect(await watch(first, { ...full, reserve: 49.99 })).toBeUndefined();
    expect(await watch(first, { ...full, reserve: 49.5 })).toEqual({ limit: 'scratch' });
  });

  it('stops a worker in the reserve of the disk only if its folder grows', async () => {
    const large = { totalBytes: 50 * mib };
    expect(await watch(large, { ...large, reserve: 0.9 }, { ...large, reserve: 0.5 })).toBeUndefined();
    expect(await watch({ totalBytes: 9_000, reserve: 0.1 })).toBeUndefined();
    expect(await watch(large, { totalBytes: 60 * mib, reserve: 0.9 })).toEqual({ limit: 'disk' });
  });

  it.each([
    [50, 3],
    [10, 10],
    [2, 46],
    [0.5, 10],
  ])('reads the free space more often just above the reserve: %d times the reserve', async (reserve, expected) => {
    await watch({ reserve });
    expect(reads).toBe(expected);
  });

  it('stops a worker that hides files in the reserve, and no worker if another program fills the disk', async () => {
    expect(await watch({ isComplete: false })).toBeUndefined();
    expect(await watch({ reserve: 0.9, isComplete: false })).toEqual({ limit: 'disk' });
    expect(await watch({ reserve: 0.9, deletedBytes: 2 * mib })).toEqual({ limit: 'disk' });
    expect(await watch({ reserve: 0.9 }, { reserve: 0.2 }, { reserve: 0 })).toBeUndefined();
  });
});

describe('the measurement of a folder', () => {
  it('counts the used space once, follows no link, and ends in a deep tree', async () => {
    const folder = createTestFolder();
    const outside = createTestFolder();
    mkdirSync(join(folder, 'output/7', 'd/'.repeat(100)), { recursive: true });
    writeFileSync(Buffer.concat([Buffer.from(`${folder}/output/7/d/`), Buffer.of(0xe9)]), 'abc');
    for (const path of [join(folder, 'a'), join(outside, 'a')]) writeFileSync(path, Buffer.alloc(mib, 1));
    linkSync(join(folder, 'a'), join(folder, 'same'));
    symlinkSync(outside, join(folder, 'link'));
    writeFileSync(join(folder, 'sparse'), '');
    truncateSync(join(folder, 'sparse'), 100 * mib);
    execFileSync('mkfifo', [join(folder, 'pipe')]);
    const { scratchBytes, outputBytes, isComplete } = await measureFolder(folder);
    expect(Math.round(scratchBytes / mib)).toBe(1);
    expect([...outputBytes]).toEqual([['7', 3]]);
    expect(isComplete).toBe(false);
  });

  it('counts files next to the folders of the items as scratch files', async () => {
    const folder = createTestFolder();
    mkdirSync(join(folder, 'output/other'), { recursive: true });
    for (const name of ['8', 'other/a']) writeFileSync(join(folder, 'output', name), Buffer.alloc(mib, 1));
    const { scratchBytes, outputBytes } = await measureFolder(folder);
    expect(Math.round(scratchBytes / mib)).toBe(2);
    expect([...outputBytes]).toEqual([]);
  });

  it('finds deleted files that a descendant of the worker keeps open', async () => {
    const folder = createTestFolder();
    const hide = `(exec 3> f; rm f; head -c ${mib} /dev/urandom >&3; echo; read line); :`;
    const child = spawn('sh', ['-c', hide], { cwd: folder });
    await once(child.stdout, 'data');
    const bytes = await measureDeletedFiles(child.pid ?? 0, folder);
    child.stdin.end();
    await once(child, 'exit');
    expect(Math.round(bytes / mib)).toBe(1);
  });

  it('notices that a disk lacks bytes or inodes', async () => {
    needs('mount');
    const folder = createTestFolder();
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=1m,nr_inodes=50', 'das-reserve-test', folder]);
    try {
      expect(await measureReserve(folder)).toBeGreaterThan(9);
      writeFileSync(join(folder, 'large'), Buffer.alloc(0.95 * mib));
      expect(await measureReserve(folder)).toBeLessThan(1);
      truncateSync(join(folder, 'large'));
      for (let n = 0; n < 46; n++) writeFileSync(join(folder, String(n)), '');
      expect(await measureReserve(folder)).toBeLessThan(1);
    } finally {
      execFileSync('umount', [folder]);
    }
  });
});

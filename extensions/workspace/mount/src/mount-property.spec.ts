// @tier ci
// @needs system-python
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Duplex } from 'node:stream';
import { fileExtentBytes } from '@das/contracts/file-protocol';
import { needs } from '@das/testing/run';
import * as fc from 'fast-check';
import { MountBench, connect, python } from './testing/mount-bench.js';

type Operation = readonly [name: string, path: string, other?: string, offset?: number, mode?: number];
type Run = (folder: string, operations: readonly Operation[]) => Promise<unknown[]>;

const args = ['-I', '-S', '-c', readFileSync(join(__dirname, 'testing/file_operations.py'), 'utf8')];
const changing = 'create replace append append patch truncate chmod touch unlink mkdir rmdir rename rename'.split(' ');
const frequent = [...changing, 'read', 'list', 'stat', 'attributes'];
const common = ['a', 'large', 'd', 'd/a', 'empty', 'n', 'n/a', 'n/n', 'm', 'm/a', 'shared/n'];
const path = fc.constantFrom(...common, ...common, ...common, 'twin', 'shared/twin', 'shared/n/a');
const listOperations = (names: readonly string[], maxLength: number) =>
  fc.array(
    fc.tuple(
      fc.constantFrom(...names),
      path,
      path,
      fc.constantFrom(0, 1, 5, fileExtentBytes - 2, fileExtentBytes, 2 * fileExtentBytes + 9),
      fc.constantFrom(0o755, 0o700, 0o744),
    ),
    { maxLength, size: 'max' },
  );

let bench: MountBench;
let real: ChildProcess;
let runReally: Run;

function toRun(channel: Duplex): Run {
  const send = connect(channel, channel);
  return async (folder, operations) => {
    const whole = operations.map(([name, one, other = '', offset = 0, mode = 0]) => [name, one, other, offset, mode]);
    return JSON.parse((await send(JSON.stringify([folder, whole])))[0]!.slice(1)) as unknown[];
  };
}

/** Returns a function that runs one part. Its result has no changes after a fallback. */
async function startMount() {
  const { channel, mount } = await bench.launch({ file: python, args });
  const run = toRun(channel);
  return async (folder: string, operations: readonly Operation[]) => {
    await mount.beginPart();
    const results = await run(folder, operations);
    const { changes } = await mount.endPart();
    return { results, changes: bench.source.fallbacks.splice(0).length > 0 ? undefined : changes };
  };
}

/** Runs `use` with two equal folders. Only the first one is work. */
async function withFolders<T>(use: (copy: string, original: string) => Promise<T>): Promise<T> {
  const folders = [mkdtempSync(join(bench.project, 'case-')), mkdtempSync(join(bench.root, 'case-'))] as const;
  for (const folder of folders)
    expect(await runReally(folder, [['setup', '', '', 2 * fileExtentBytes + 3]])).toEqual([null]);
  const result = await use(...folders);
  for (const folder of folders) rmSync(folder, { recursive: true });
  return result;
}

async function expectEqualTrees(copy: string, original: string): Promise<void> {
  const [expected] = await runReally(original, [['tree', '.']]);
  expect(expected).toBeInstanceOf(Array);
  expect(await runReally(copy, [['tree', '.']])).toEqual([expected]);
}

beforeAll(() => {
  needs('fuse', 'python');
  bench = new MountBench();
  real = spawn(python, args, { stdio: ['ignore', 'ignore', 'inherit', 'pipe'] });
  runReally = toRun(real.stdio[3] as Duplex);
});
afterAll(async () => {
  real?.kill();
  await Promise.all([real && once(real, 'close'), bench?.close()]);
});

it('operations in a mount and a replay that crashes equal those in a real folder, unless the mount refuses', async () => {
  const runPart = await startMount();
  const operations = listOperations([...frequent, ...frequent, ...frequent, 'symlink', 'link', 'label'], 20);
  const parts = fc.array(fc.tuple(operations, fc.option(fc.nat(30), { freq: 2 })), { minLength: 3, maxLength: 3 });
  let replayed = 0;
  const property = fc.property(parts, (all) =>
    withFolders(async (copy, original) => {
      for (const [some, calls] of all) {
        const { results, changes } = await runPart(copy, some);
        if (changes === undefined) return;
        expect(results).toEqual(await runReally(original, some));
        const outcome = await bench.replay.apply(changes, (plan) => calls !== null && bench.replay.crash(plan, calls));
        // An ordinary user cannot prepare a write into a file that the part first makes writable.
        if (typeof outcome === 'object' && outcome.detail === 'EACCES') return;
        if (typeof outcome === 'object' && /^(makes|moves) a link/.test(outcome.detail ?? '')) return;
        expect(outcome).toBeUndefined();
        await expectEqualTrees(copy, original);
        replayed += changes.length;
      }
    }),
  );
  await fc.assert(property, { numRuns: 60 });
  // A mount that refuses everything must not pass.
  expect(replayed).toBeGreaterThan(200);
});

it('the second of two concurrent parts changes nothing, or has the effect of its calls after the first', async () => {
  const mounts = [await startMount(), await startMount()] as const;
  const outcomes = new Set<unknown>();
  const property = fc.property(listOperations(changing, 6), listOperations(changing, 6), (one, other) =>
    withFolders(async (copy, original) => {
      const first = await mounts[0](copy, one);
      const second = await mounts[1](copy, other);
      if (!first.changes || !second.changes || (await bench.replay.apply(first.changes))) return;
      await runReally(original, one);
      const outcome = await bench.replay.apply(second.changes);
      outcomes.add(typeof outcome);
      const made = other.filter((_, at) => second.results[at] === null);
      if (outcome === undefined) await runReally(original, made);
      await expectEqualTrees(copy, original);
    }),
  );
  await fc.assert(property, { numRuns: 80 });
  expect(outcomes).toEqual(new Set(['undefined', 'object']));
});

it('a replay is completed after a crash at each of its calls', async () => {
  const runPart = await startMount();
  const operations: Operation[] = [
    ['rename', 'a', 'm'],
    ['rename', 'large', 'a'],
    ['rename', 'm', 'large'],
    ['patch', 'a', '', 5],
    ['append', 'large', '', 1],
    ['append', 'log'],
    ['mkdir', 'n'],
    ['rename', 'd', 'n/d'],
    ['unlink', 'n/d/a'],
    ['create', 'n/d/a'],
    ['symlink', 'd', 'n/d/a'],
    ['rmdir', 'empty'],
    ['chmod', 'n', '', 0, 0o700],
  ];
  let calls = 0;
  for (let hasCrashed = true; hasCrashed; calls += 1)
    await withFolders(async (copy, original) => {
      const { changes } = await runPart(copy, operations);
      await runReally(original, operations);
      expect(
        await bench.replay.apply(changes!, (plan) => (hasCrashed = bench.replay.crash(plan, calls))),
      ).toBeUndefined();
      await expectEqualTrees(copy, original);
    });
  expect(calls).toBeGreaterThan(operations.length);
});

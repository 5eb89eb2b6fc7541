// @tier always
import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { lstatSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Duplex } from 'node:stream';
import { fileBlockBytes } from '@das/contracts';
import { needs } from '@das/testing/run';
import fc from 'fast-check';
import { applyChanges } from '../testing/local-source.js';
import { ViewBench, connect, python } from '../testing/view-bench.js';

const args = ['-I', '-S', '-c', readFileSync(join(__dirname, '../testing/file_operations.py'), 'utf8')];
const frequent =
  'create replace append patch read list stat truncate chmod touch unlink mkdir rmdir rename rename'.split(' ');
const path = fc.constantFrom('a', 'large', 'd', 'd/a', 'empty', 'n', 'n/a', 'n/n', 'm', 'm/a');
const operation = fc.tuple(
  fc.constantFrom(...frequent, ...frequent, 'link', 'symlink'),
  path,
  path,
  fc.constantFrom(0, 1, 5, fileBlockBytes - 2, fileBlockBytes, 2 * fileBlockBytes + 9),
  fc.constantFrom(0o755, 0o700, 0o744),
);
const parts = fc.array(fc.array(operation, { maxLength: 25, size: 'max' }), { minLength: 3, maxLength: 3 });
const large = Buffer.from(Array.from({ length: 2 * fileBlockBytes + 3 }, (_, index) => index % 251));

function createTree(parent: string): string {
  const folder = mkdtempSync(join(parent, 'case-'));
  for (const name of ['d', 'empty']) mkdirSync(join(folder, name));
  for (const name of ['a', 'd/a'])
    writeFileSync(join(folder, name), `old ${name}`, { mode: name === 'a' ? 0o644 : 0o444 });
  writeFileSync(join(folder, 'large'), large);
  return folder;
}

const describeTree = (folder: string): unknown[] =>
  readdirSync(folder).map((name) => {
    const [inner, stats] = [join(folder, name), lstatSync(join(folder, name))];
    const content = stats.isFile()
      ? createHash('sha1').update(readFileSync(inner)).digest('hex')
      : stats.isDirectory() && describeTree(inner);
    return [name, stats.mode, content];
  });

it('file operations have the same results in a view and in a real folder, unless the view records a refusal', async () => {
  needs('fuse', 'python');
  const bench = new ViewBench();
  const { channel, view } = await bench.launch({ file: python, args });
  const real = spawn(python, args, { stdio: ['ignore', 'ignore', 'inherit', 'pipe'] });
  const realChannel = real.stdio[3] as Duplex;
  const [runInView, runReally] = [connect(channel, channel), connect(realChannel, realChannel)];
  let comparedChanges = 0;

  async function compare(steps: readonly unknown[], copy: string, original: string): Promise<void> {
    for (const operations of steps) {
      await view.beginPart();
      const results = await runInView(JSON.stringify([copy, operations]));
      const { changes } = await view.endPart();
      if (bench.source.refusals.splice(0).length > 0) return;
      expect(results).toEqual(await runReally(JSON.stringify([original, operations])));
      applyChanges(changes);
      expect(describeTree(copy)).toEqual(describeTree(original));
      comparedChanges += changes.length;
    }
  }

  try {
    const property = fc.asyncProperty(parts, async (steps) => {
      const [copy, original] = [createTree(bench.project), createTree(bench.root)];
      await compare(steps, copy, original);
      for (const folder of [copy, original]) rmSync(folder, { recursive: true });
    });
    await fc.assert(property, { numRuns: 80 });
    // A view that refuses everything must not pass.
    expect(comparedChanges).toBeGreaterThan(30);
  } finally {
    real.kill();
    await Promise.all([once(real, 'close'), bench.close()]);
  }
});

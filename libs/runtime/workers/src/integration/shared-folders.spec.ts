// @tier ci
import { chmod, mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import process from 'node:process';
import type { Language } from '@das/contracts';
import { NodeRuntime } from '../nodejs/nodejs-runtime.js';
import { plainCommand } from '../testing/limited.js';
import { mapItems, runPart, runPython } from '../testing/runtime-parts.js';
import { type LaunchMode, workerBench } from '../testing/worker-bench.js';

const text = `def map(item, params):\n    with open(params["file"]) as file: return file.read()\n`;
/**
 * The shared folder is in /var/tmp or /tmp. Both are special in a bubblewrap sandbox: /var/tmp does not exist there, and the worker's own
 * folder hides /tmp.
 */
const cases = (['bwrap', 'landlock'] as const).flatMap((how) =>
  ['/var/tmp', '/tmp'].map((parent): [LaunchMode, string] => [how, parent]),
);

describe('a folder that the operator shares with scripts', () => {
  let umask: number;
  // The strictest umask with which a node can be started.
  beforeEach(() => {
    umask = process.umask(0o077);
  });
  afterEach(() => void process.umask(umask));

  it.each(cases)(
    'is readable for every script, also if it is nested: %s, below %s',
    async (how, parent) => {
      const top = await mkdtemp(join(parent, 'das-shared-'));
      const folder = join(top, 'venvs', 'green');
      await mkdir(folder, { recursive: true });
      await writeFile(join(folder, 'file'), 'shared');
      for (const path of [top, join(top, 'venvs'), folder]) await chmod(path, 0o755);
      await chmod(join(folder, 'file'), 0o644);
      const bench = await workerBench({ how, reads: [folder] });
      try {
        const worker = await bench.pool.acquire({ job: 'one', generation: 1 });
        expect(await runPython(worker.runtime, text, { file: join(folder, 'file') })).toBe('shared');
      } finally {
        await bench.close();
        await rm(top, { recursive: true });
      }
    },
    60_000,
  );
});

/** For each language: a script that writes next to its input file. */
const writers: ReadonlyArray<readonly [Language, text: string]> = [
  ['python', 'def map(file): open(file["path"] + ".copy", "w")'],
  ['command', 'cat < {} > {}.copy'],
  ['javascript', "import fs from 'fs'; export const map = (file) => fs.writeFileSync(file.path + '.copy', '')"],
];

describe('the folder of a small input file', () => {
  it.each(writers)('is read-only, and is deleted with its worker: %s', async (language, text) => {
    const runtime = language === 'javascript' ? { runtime: new NodeRuntime(process.execPath) } : {};
    const bench = await workerBench(runtime);
    await chmod(bench.folder, 0o755);
    try {
      const worker = await bench.pool.acquire({ job: 'one', generation: 1 });
      const command = language === 'command' ? plainCommand : undefined;
      const script = { job: 'j', node: 'n', language, filename: 'job', text, params: {}, command, files: bench.folder };
      expect(await worker.runtime.load(script)).toBeUndefined();
      const { failures } = await runPart(worker.runtime, mapItems(['{"name":"a.txt","bytes":1,"text":"a"}']));
      expect(failures).toMatchObject([
        {
          message: expect.stringMatching(/permission denied.*a\.txt\.copy|a\.txt\.copy.*permission denied/i),
        },
      ]);
      const { folder } = worker.place;
      worker.kill();
      await worker.gone;
      expect(await readdir(bench.folder)).not.toContain(basename(folder));
    } finally {
      await bench.close();
    }
  });
});

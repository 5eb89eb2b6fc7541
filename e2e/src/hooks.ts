import { readFile, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { JobView } from '@das/contracts';
import { type TestCluster, script, until } from './harness.js';

/**
 * The beginning of a script, to which each test adds a hook. The hook calls `alive(name)`, which appends `<decision id> <monotonic ms>` to
 * the file `<name>.<node>.<attempt>` every 10 ms, until the file `<name>.go` exists.
 */
export const hookScript = [
  'import das, json, os, time',
  'def alive(name):',
  '    place = das.params["folder"] + "/" + name',
  '    with open("%s.%s.%d" % (place, das.node, das.attempt), "a") as out:',
  '        while True:',
  '            out.write("%s %d\\n" % (das.decision_id, time.monotonic() * 1000)); out.flush()',
  '            if os.path.exists(place + ".go"): return',
  '            time.sleep(0.01)',
  'def map(item): return item * 2',
].join('\n');

interface HookRun {
  readonly node: string;
  readonly ids: readonly string[];
  readonly from: number;
  readonly to: number;
}

/** Returns the runs of a hook in the order in which they started. Reads them from the files that the hook has written. */
async function readHookRuns(folder: string, name: string): Promise<HookRun[]> {
  const files = (await readdir(folder)).filter((file) => file.startsWith(`${name}.node-`));
  const runs = files.map(async (file) => {
    const entries = (await readFile(join(folder, file), 'utf8')).split('\n').filter(Boolean);
    const times = entries.map((line) => Number(line.split(' ')[1]));
    const ids = [...new Set(entries.map((line) => line.split(' ')[0]!))];
    return { node: file.split('.')[1]!, ids, from: Math.min(...times), to: Math.max(...times) };
  });
  return (await Promise.all(runs)).sort((a, b) => a.from - b.from);
}

/** Returns the functions for jobs with {@link hookScript}, on a cluster that has a folder for scripts. */
export const controlHooks = (running: TestCluster) => ({
  submit: (text: string, more: object = {}, node = 1): Promise<JobView> => {
    const params = { folder: running.scriptFolder };
    return running.node(node).submit({ code: script(text), input: { range: [0, 20] }, params, ...more });
  },
  waitForFinalizing: (id: string, node = 1): Promise<JobView> =>
    until(`job ${id} is finalizing`, async () => {
      const view = await running.node(node).view(id);
      return view.state === 'finalizing' && view;
    }),
  readHookRuns: (name: string): Promise<HookRun[]> => readHookRuns(running.scriptFolder, name),
  /** Lets the hook end. */
  release: (name: string): Promise<void> => writeFile(join(running.scriptFolder, `${name}.go`), ''),
});

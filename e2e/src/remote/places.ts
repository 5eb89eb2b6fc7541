// The places of the differential test that need a second machine: only on the remote node, and on both machines.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type PartView, api, benignEndReasons } from '@das/contracts';
import { until } from '../support/harness.js';
import { readLines } from '../support/processes.js';
import { type Distribution, compareWithShell } from '../workspace/differential.js';
import type { RemoteSite } from './site.js';
import type { RefusedTask } from './tasks/refused.js';

/** Shell lines after which `das run` and the tasks in Python use only `lab-2`. */
export const chooseLab = `export LABELS='{"site": "lab"}'
das() { if [ $1 = run ]; then command das run --node lab-2 "\${@:2}"; else command das "$@"; fi; }`;

/** Runs all items remotely. */
export const onlyRemote =
  (site: RemoteSite): Distribution =>
  async (run) => {
    const outcome = await run(chooseLab);
    if (outcome.code === 0) expect(await site.hasCommitted()).toBe(true);
    expect(await site.listAttempts('node-1')).toEqual([]);
    return outcome;
  };

/** Small tasks end before a remote node gets a part. So `node-1` takes no work until `lab-2` has a FUSE mount. */
export const onBoth =
  (site: RemoteSite): Distribution =>
  async (run) => {
    await site.waitUntilUnmounted();
    await site.rest.call(api.drainNode, { node: 'node-1' });
    const ended = run('');
    const mounted = until('lab-2 has a mount', async () => site.hasMount());
    await mounted.finally(() => site.rest.call(api.resumeNode, { node: 'node-1' }));
    const outcome = await ended;
    // `node-1` can become idle while the remote node still fetches.
    const hasWorked = ({ state, reason }: PartView['attempts'][number]): boolean =>
      state === 'committed' || reason === benignEndReasons.takenBack;
    if (outcome.code !== 0) return outcome;
    expect((await site.listAttempts()).some(hasWorked)).toBe(true);
    return outcome;
  };

/** Holds the local items, so that `lab-2` gets the others. An item begins with `eval "$HOLD"`. */
export function holdLocally({ terminal }: RemoteSite) {
  const gate = join(terminal.folder, 'go');
  const notes = join(terminal.folder, 'notes');
  return {
    /** Shell lines that precede `das run`. */
    prelude: `export HOLD='[ $DAS_NODE = lab-2 ] || until [ -e ${gate} ]; do sleep 0.05; done'; exec 2> ${notes}`,
    /** Returns the standard error of `das run` so far. */
    readNotes: () => readLines(notes).join('\n'),
    release: () => writeFileSync(gate, ''),
  };
}

/** Declares a test for each task: the job has a note and the right result. */
export function expectRefusals(site: RemoteSite, tasks: readonly RefusedTask[]): void {
  const distribute =
    ({ reason }: RefusedTask): Distribution =>
    async (run) => {
      const { prelude, readNotes, release } = holdLocally(site);
      const ended = run(prelude);
      const hasCause = async () =>
        /^state +running[^]*^why /m.test((await site.terminal.shell('cd /; das job last')).stdout);
      await until('lab-2 has refused an item', hasCause).finally(release);
      const outcome = await ended;
      expect(readNotes()).toMatch(new RegExp(`note: \\[?lab-2\\b.*${reason.source}`));
      return outcome;
    };
  for (const task of tasks) compareWithShell(() => site.terminal, [task], distribute(task));
}

import { isDeepStrictEqual } from 'node:util';
import { findSupervisor, readHomeRecord, readState } from '@das/cluster-home';
import type { Context } from '../../context.js';
import { UsageError } from '../../core/parse.js';
import { selectSettings } from '../../core/saved-start.js';
import { stopSupervisor } from '../down.js';
import { cancelIdleStop, countJobs, stopsWhenIdle } from './idle-stop.js';
import { printDetachedCluster } from './up-detached.js';
import type { StartOptions } from './up-options.js';

/** Options of `das up` that do not change the nodes. */
const neutralOptions = ['home', 'json', 'detach', 'yes'];

/**
 * Takes over a cluster that another command has started in the home. Stops an idle cluster, so that `das up` can start it with its own
 * options. A busy cluster keeps running in the background, because a restart would lose the progress of its running items.
 * Returns true if the cluster keeps running.
 * @throws UsageError if the cluster is busy and the options require a restart. Nothing has changed then.
 */
export async function takeOverCluster(context: Context<StartOptions>, home: string): Promise<boolean> {
  const supervisor = await findSupervisor(home);
  const state = await readState(home);
  if (supervisor === undefined || state === undefined || !(await stopsWhenIdle(home, supervisor.pid))) return false;
  const { open } = await countJobs(await context.createClient());
  if (open === 0) {
    await stopSupervisor(context, home);
    return false;
  }
  if (await changesNodes(context, home))
    throw new UsageError(`jobs are running in ${home}, and these options or settings require a restart`, {
      hint: 'wait for the jobs, or run `das down` first; the jobs continue after the start, and their running items begin again',
    });
  await cancelIdleStop(home);
  context.note('the cluster is running jobs, so it stays in the background; it no longer stops when it is idle');
  await printDetachedCluster(context, home, state);
  return true;
}

async function changesNodes({ options, io }: Context<StartOptions>, home: string): Promise<boolean> {
  const saved = (await readHomeRecord(home)).up?.settings ?? {};
  const hasOptions = Object.keys(options).some((name) => !neutralOptions.includes(name));
  return hasOptions || !isDeepStrictEqual(selectSettings({ ...saved, ...io.env }), saved);
}

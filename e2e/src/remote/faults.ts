// The faults of the random run in the default mode. The supervisors start killed nodes and servers again.
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { getJoinHome, readState } from '@das/cluster-home';
import type { Rng } from '@das/kernel';
import { until } from '../support/harness.js';
import { listDescendants, readLines, readStatus, signalAll, suspend } from '../support/processes.js';
import { cutLink, listProcesses } from './link.js';
import type { MovingJob } from './moving-job.js';
import type { RemoteSite } from './site.js';

interface Scene {
  readonly site: RemoteSite;
  readonly job: MovingJob;
  readonly rng: Rng;
}
type Fault = (scene: Scene) => Promise<unknown>;
/** Returns processes, or none while they are restarting. */
type Victims = (scene: Scene) => Promise<number[]> | number[];

/** The cluster considers a node lost after about 2 s. So some outages end before that, and most end afterwards. */
const outageMs = { min: 1_000, max: 6_000 };

const choose = <T>(values: readonly T[], rng: Rng): T[] => values.slice(Math.floor(rng() * values.length)).slice(0, 1);
const readCommand = (pid: number): string => readLines(`/proc/${pid}/cmdline`).join(' ');
const readParent = (pid: number): number => Number(readStatus(pid, 'PPid'));

async function findNode(home: string, rng: Rng): Promise<number[]> {
  const pids = (await readState(home))?.nodes.flatMap(({ process }) => process?.pid ?? []) ?? [];
  return choose(pids, rng).filter((pid) => readCommand(pid) !== '');
}

const findWorkerAbove = (pid: number): number[] =>
  pid === 0 ? [] : /^das: \S+ worker/.test(readCommand(pid)) ? [pid] : findWorkerAbove(readParent(pid));

const ownNode: Victims = ({ site, rng }) => findNode(site.clusterHome, rng);
const remoteNode: Victims = ({ site, rng }) => findNode(getJoinHome(join(site.lab.home, 'das')), rng);
const withChildren =
  (victims: Victims): Victims =>
  async (scene) =>
    listDescendants(...(await victims(scene)));
const worker =
  (...nodes: string[]): Victims =>
  ({ job, rng }) =>
    choose(
      nodes.flatMap((node) => job.listRunning(node)),
      rng,
    ).flatMap(findWorkerAbove);
const server =
  (program: RegExp): Victims =>
  ({ site }) =>
    listProcesses(site.machines.first).filter((pid) => program.test(readCommand(pid)));

const waitForVictims = (victims: Victims, scene: Scene): Promise<number[]> =>
  until('the target of the fault runs', async () => {
    const pids = await victims(scene);
    return pids.length > 0 && pids;
  });

async function hold(outage: Disposable, rng: Rng): Promise<void> {
  using _ = outage;
  await pause(outageMs.min + rng() * (outageMs.max - outageMs.min));
}

const kill =
  (victims: Victims): Fault =>
  async (scene) =>
    signalAll(await waitForVictims(victims, scene), 'SIGKILL');
const freeze =
  (victims: Victims): Fault =>
  async (scene) =>
    hold(suspend(await waitForVictims(victims, scene)), scene.rng);

export const faults: Readonly<Record<string, Fault>> = {
  'Ctrl-C, then das retry': ({ job }) => job.interrupt('SIGINT'),
  'das cancel, then das retry': ({ job }) => job.cancel(),
  'kill the client, then das retry': ({ job }) => job.interrupt('SIGKILL'),
  'pause the client': freeze(({ job }) => [job.client]),
  "pause the submitter's machine": freeze(({ site }) => listProcesses(site.machines.first)),
  'cut the link': ({ site, rng }) => hold(cutLink(site.machines), rng),
  'kill a local node': kill(ownNode),
  'kill a local node with its processes': kill(withChildren(ownNode)),
  'pause a local node with its processes': freeze(withChildren(ownNode)),
  'kill a local worker': kill(worker('node-1', 'node-2')),
  'kill the remote node': kill(remoteNode),
  'pause the remote machine': freeze(({ site }) => listProcesses(site.machines.second)),
  'kill a remote worker': kill(worker('lab-2')),
  'kill NATS': kill(server(/^\S*nats-server\0/)),
  'kill Postgres': kill(server(/^\S*\/postgres\0/)),
};

import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { readFile, rm, stat, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ClusterClient } from '@das/api-client';
import { api } from '@das/contracts';
import { readHomeCa } from '@das/cluster-home';
import { type Cancel, type Clock, tryOr } from '@das/kernel';
import type { Cluster } from '@das/supervisor';
import { CliClient } from '../../client/cli-client.js';

/** A cluster that a command has started stops after this time without work (ms). */
export const idleStopMs = 600_000;
/** Interval at which the cluster looks for work, and at which a running command reports its use (ms). */
export const idleCheckMs = 30_000;

/**
 * This file marks a cluster that stops when it is idle. It contains the process ID of the supervisor, so that the file of a killed cluster
 * means nothing. Commands change its time while they use the cluster.
 */
const getMarker = (home: string): string => join(home, 'idle-stop');

/** Returns whether the supervisor with this process ID stops its cluster when it is idle. */
export const stopsWhenIdle = async (home: string, pid: number): Promise<boolean> =>
  (await readFile(getMarker(home), 'utf8').catch(() => '')) === String(pid);

/** Lets the cluster of the home run until `das down`. */
export const cancelIdleStop = (home: string): Promise<void> => rm(getMarker(home), { force: true });

/** This file exists from an idle stop until the next start or `das down`. A crash and a reboot leave none (ADR 31). */
const getStopMarker = (home: string): string => join(home, 'stopped-when-idle');

/** Records that the cluster stops because it is idle. If the disk is full, running programs do not start it again. */
export const recordIdleStop = (home: string): void =>
  tryOr(() => writeFileSync(getStopMarker(home), '', { mode: 0o600 }), undefined);

export const forgetIdleStop = (home: string): Promise<void> => rm(getStopMarker(home), { force: true });

export const hasStoppedWhenIdle = (home: string): boolean => existsSync(getStopMarker(home));

/** This file has the process ID of a supervisor whose address `das env` has printed. */
const getPortMarker = (home: string): string => join(home, 'keep-ports');

/**
 * Prevents the idle stop of a supervisor. Another user could open its port afterwards, and would get the token from `curl`. Unlike after
 * {@link cancelIdleStop}, `das up` still takes the cluster over. @throws file system errors.
 */
export const keepPorts = (home: string, pid: number): Promise<void> =>
  writeFile(getPortMarker(home), String(pid), { mode: 0o600 });

const mustKeepPorts = (home: string, pid = process.pid): boolean =>
  tryOr(() => readFileSync(getPortMarker(home), 'utf8'), '') === String(pid);

/** Returns whether a command may stop a cluster early, because it would stop by itself. One that does not reply may have jobs. */
export async function mayStopEarly(home: string, pid: number, client: ClusterClient): Promise<boolean> {
  if (!(await stopsWhenIdle(home, pid)) || mustKeepPorts(home, pid)) return false;
  // A paused job counts too, because its last items can still run.
  const open = await client.call(api.listJobRows, { state: 'running,waiting' }).catch(() => undefined);
  return open?.rows.length === 0;
}

/** Reports that a command uses the cluster. Has no effect on a cluster of `das up`, which has no marker. */
export const postponeIdleStop = (home: string, clock: Clock): Promise<void> =>
  utimes(getMarker(home), clock.now() / 1000, clock.now() / 1000).catch(() => undefined);

/** Returns a client with which the supervisor calls its own nodes. @throws file system errors. */
export const connectToOwnCluster = async ({ urls, token, home }: Cluster, clock: Clock): Promise<CliClient> =>
  new CliClient({ urls, token, ca: await readHomeCa(home) }, clock);

/** Returns the numbers of open and of ended jobs. A paused job is not open: it stays stored, and `das job set` starts the cluster. @throws the errors of the client. */
export async function countJobs(client: ClusterClient): Promise<{ readonly open: number; readonly ended: number }> {
  const { succeeded, failed, cancelled } = (await client.call(api.summarizeJobs, { hours: 1 })).counts;
  // The summary can be ten seconds old, but the rows are current. Rows beyond the first page count as one open job.
  const { rows, next } = await client.call(api.listJobRows, { state: 'running,waiting' });
  const open = rows.filter((job) => job.waiting?.code !== 'paused').length + (next === undefined ? 0 : 1);
  return { open, ended: succeeded + failed + cancelled };
}

interface IdleWatch {
  readonly home: string;
  readonly clock: Clock;
  readonly count: () => ReturnType<typeof countJobs>;
  readonly onIdle: () => void;
}

/**
 * Calls `onIdle` when no job has run and no command has used the cluster for {@link idleStopMs}. A cluster that does not reply counts as
 * busy, because it may have open jobs. Returns a function that stops these checks.
 */
export async function watchIdleCluster({ home, clock, count, onIdle }: IdleWatch): Promise<Cancel> {
  await writeFile(getMarker(home), String(process.pid), { mode: 0o600 });
  let lastUse = '';
  let sinceMs = clock.monotonic();
  const check = async (): Promise<void> => {
    const { open, ended } = await count();
    const use = `${ended} ${(await stat(getMarker(home))).mtimeMs}`;
    if (open > 0 || use !== lastUse) {
      lastUse = use;
      sinceMs = clock.monotonic();
    } else if (clock.monotonic() - sinceMs >= idleStopMs && !mustKeepPorts(home)) onIdle();
  };
  // After `cancelIdleStop`, every check fails, so the cluster is never idle.
  return clock.callEvery(idleCheckMs, () => void check().catch(() => (lastUse = '')));
}

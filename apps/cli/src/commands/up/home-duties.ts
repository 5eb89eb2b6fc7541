import { resolve } from 'node:path';
import { type AllocatorHost, serveAllocators } from '@das/slurm';
import type { Cluster } from '@das/supervisor';
import { ManifestFolder } from '@das/local-workspaces';
import { keepJobsTidy } from '@das/workspace-client';
import type { Context } from '../../context.js';
import { formatJoinCommand } from '../../output/cluster/command-lines.js';
import { connectToOwnCluster } from './idle-stop.js';
import type { StartOptions } from './up-options.js';

/** Runs the allocators of the home, and tidies the jobs of the user. Resolves after the signal. */
export async function serveHome(context: Context<StartOptions>, cluster: Cluster, stop: AbortSignal): Promise<void> {
  const { options, io, clock } = context;
  const host: AllocatorHost = {
    home: cluster.home,
    clock,
    env: io.env,
    program: [process.execPath, resolve(io.cwd, io.program ?? '')],
    connect: () => connectToOwnCluster(cluster, clock),
    formatJoinCommand: (url) => formatJoinCommand({ ...options, settings: io.env }, url),
    warn: context.say,
  };
  await Promise.all([serveAllocators(host, stop), keepJobsTidy(host, new ManifestFolder(io.env), stop)]);
}

/** A joined node has no token of its own, so it stops the user's abandoned jobs with the user's login. Resolves after the signal. */
export const serveJoinedHome = (context: Context, stop: AbortSignal): Promise<void> =>
  keepJobsTidy({ ...context, connect: () => context.createClient() }, new ManifestFolder(context.io.env), stop);

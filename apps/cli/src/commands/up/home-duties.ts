import { resolve } from 'node:path';
import { type AllocatorHost, serveAllocators } from '@das/slurm';
import type { Cluster } from '@das/supervisor';
import { ProofFolder } from '@das/workspace';
import type { Context } from '../../context.js';
import { keepJobsTidy } from '../../modes/tidy.js';
import { formatJoinCommand } from '../../output/cluster/command-lines.js';
import { connectToOwnCluster } from './idle-stop.js';
import type { StartOptions } from './up-options.js';

/** Runs the allocators of the home, and erases the variables of ended jobs. Resolves after the signal. */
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
  const tidying = connectToOwnCluster(cluster, clock).then((client) =>
    keepJobsTidy(client, new ProofFolder(io.env), stop),
  );
  await Promise.all([serveAllocators(host, stop), tidying]);
}

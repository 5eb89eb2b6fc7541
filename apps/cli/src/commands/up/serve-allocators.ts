import { resolve } from 'node:path';
import * as slurm from '@das/slurm';
import { type Cluster, readHomeCa } from '@das/supervisor';
import { CliClient } from '../../client/cli-client.js';
import type { Context } from '../../context.js';
import { formatJoinCommand } from '../../output/cluster/join-command.js';
import type { StartOptions } from './up-options.js';

/** Runs the allocators of the home until the signal. */
export function serveAllocators(context: Context<StartOptions>, cluster: Cluster, stop: AbortSignal): Promise<void> {
  const { options, io, clock } = context;
  const { home } = cluster;
  const host: slurm.AllocatorHost = {
    home,
    clock,
    env: io.env,
    program: [process.execPath, resolve(io.cwd, io.program ?? '')],
    connect: async () => new CliClient({ urls: cluster.urls, token: cluster.token, ca: await readHomeCa(home) }, clock),
    formatJoinCommand: (url) => formatJoinCommand({ ...options, settings: io.env }, url),
    warn: (text) => io.err(text),
  };
  return slurm.serveAllocators(host, stop);
}

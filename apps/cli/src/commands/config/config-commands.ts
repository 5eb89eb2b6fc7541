import type { Command } from 'commander';
import type { Bind } from '../../context.js';
import { yesOption } from '../safety/confirm-loss.js';

/** Defines the commands for the policies of a cluster. */
export function addConfigCommands(program: Command, bound: Bind): void {
  const load = () => import('./config.js');
  const config = program.command('config').description('manage the policies of the cluster, such as job retention');
  config
    .command('list')
    .description('list the policies with their values')
    .action(bound(async () => (await load()).printPolicies));
  config
    .command('get <name>')
    .description('print the value of a policy')
    .action(bound(async () => (await load()).printPolicy));
  config
    .command('set <name> <value>')
    .description('change a policy for all nodes; the value - reads a secret from standard input')
    .option(...yesOption)
    .action(bound(async () => (await load()).setPolicy));
}

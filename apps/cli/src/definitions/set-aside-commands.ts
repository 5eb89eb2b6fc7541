import type { Command } from 'commander';
import { yesOption } from '../commands/confirm-loss.js';
import type { Bind } from '../context.js';

const ownerOption = [
  '--owner <user>',
  'use the groups of this user; needs the scope operate (default: your own groups)',
] as const;

/** Defines the commands for the jobs that consumer groups have set aside. */
export function addSetAsideCommands(job: Command, bound: Bind): void {
  const load = () => import('../commands/set-aside-jobs.js');
  const setAside = job.command('set-aside').description('manage the ended jobs that a consumer group failed to handle');
  setAside
    .command('list [group]')
    .description('list the jobs that were set aside, with the errors of their handlers')
    .option(...ownerOption)
    .action(bound(async () => (await load()).printSetAsideJobs));
  setAside
    .command('redeliver <group> [job]')
    .description('deliver one or all set-aside jobs to the group again')
    .option(...ownerOption)
    .action(bound(async () => (await load()).redeliverJobs));
  setAside
    .command('discard <group> <job>')
    .description('remove a set-aside job from the list, without handling it')
    .option(...ownerOption)
    .option(...yesOption)
    .action(bound(async () => (await load()).discardJob));
}

import { Argument, type Command } from 'commander';
import type { Bind } from '../../context.js';
import { createStartOptions } from '../up/up-options.js';

/** Defines the commands that request nodes from Slurm. */
export function addAllocCommands(program: Command, bound: Bind): void {
  const load = () => import('./alloc.js');
  const alloc = program.command('alloc').description('request nodes from Slurm while jobs wait');
  alloc
    .command('add')
    .description('add an allocator to the cluster of this machine; arguments after -- go to sbatch')
    .addArgument(new Argument('<manager>').choices(['slurm']))
    .argument('[sbatch...]')
    .requiredOption('--time-limit <duration>', 'duration of each allocation, such as 4h')
    .option('--max <n>', 'maximum number of queued and running allocations', '10')
    .option('--backlog <n>', 'number of allocations that wait in the queue at the same time', '1')
    .option('--nodes <n>', 'number of machines in each allocation', '1')
    .option('--idle-exit <duration>', 'a node stops after this time without work', '5m')
    .addOption(createStartOptions('join').find(({ long }) => long === '--drain-time')!)
    .option('--setup <text>', "bash text that runs before the nodes, such as 'module load python'")
    .action(bound(async () => (await load()).addAllocator));
  alloc
    .command('list')
    .description('list the allocators, their allocations and their problems')
    .action(bound(async () => (await load()).printAllocators));
  alloc
    .command('remove <id>')
    .description('remove an allocator and cancel its queued allocations; its nodes stop when they are idle')
    .action(bound(async () => (await load()).removeAllocator));
  alloc
    .command('resume <id>')
    .description('let an allocator try again that has paused after three failures')
    .action(bound(async () => (await load()).resumeAllocator));
}

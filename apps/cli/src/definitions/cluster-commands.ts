import { type StartCommand, findStartHelp, limits, nodeFilterSchema, startFields } from '@das/contracts';
import { type Command, Argument, Option } from 'commander';
import { yesOption } from '../commands/confirm-loss.js';
import type { Bind } from '../context.js';
import { collect } from './job-options.js';

/** Adds the options that select nodes. The node validates their values. */
function addListOptions(command: Command): Command {
  for (const [name, field] of Object.entries(nodeFilterSchema.shape)) {
    const type = field.unwrap();
    const option = new Option(type.type === 'boolean' ? `--${name}` : `--${name} <${name}>`, field.description);
    command.addOption('options' in type ? option.choices(type.options) : option);
  }
  return command.option('--all', `list all nodes (default: ${limits.listedNodesMax}, nodes with problems first)`);
}

/** Defines the commands that start and stop the nodes of this machine. */
export function addStartCommands(program: Command, bound: Bind): void {
  const up = program.command('up').description('run a cluster on this machine until Ctrl-C');
  addStartOptions(up, 'up').action(bound(async () => (await import('../commands/up/up.js')).runCluster));
  const join = program
    .command('join [url] [invitation]')
    .summary('add this machine to a cluster as a node; `das node invite` prints the complete command')
    .description(
      'Add this machine to a cluster as a node. `das up --bind` and `das node invite` print the complete command. The invitation - means standard input. Without arguments, start the node of this machine again. With only the URL, follow its cluster to a new address.',
    );
  addStartOptions(join, 'join').action(bound(async () => (await import('../commands/join/join.js')).joinCluster));
  program
    .command('serve-ssh', { hidden: true })
    .description('run the node of a host; das starts this command over SSH')
    .action(bound(async () => (await import('../commands/up/serve-ssh.js')).serveHostNode));
  program
    .command('down')
    .summary('stop the local cluster, or the node that has joined one')
    .description(
      'Stop the local cluster, or the node that has joined one. Running items with effects get up to 5 minutes to finish, and all others run again later.',
    )
    .option('--now', 'interrupt the running items, which then run again')
    .action(bound(async () => (await import('../commands/down.js')).stopCluster));
}

/** Defines the commands that show the state of a cluster. */
export function addStatusCommands(program: Command, bound: Bind): void {
  program
    .command('status')
    .summary('show the nodes, your user, the leader and the jobs, or the cause of an outage')
    .description(
      'Show the nodes, your user (as whoami does), the leader and the jobs. During an outage, show the cause and the next step, and exit with 1.',
    )
    .action(bound(async () => (await import('../commands/status/status.js')).printStatus));
  program
    .command('top')
    .description('show nodes and jobs live, until q or Ctrl-C; without a terminal, print them once')
    .action(bound(async () => (await import('../commands/top/top.js')).showTop));
  program
    .command('open')
    .description('open the web page of the cluster in the browser, and print its address')
    .action(bound(async () => (await import('../commands/open.js')).open));
  program
    .command('env')
    .summary('print the address and the token of the cluster, for `eval "$(das env)"`')
    .description(
      'Print the variables with which programs reach the cluster, for `eval "$(das env)"`: DAS_URL, DAS_TOKEN, NATS_URL for a cluster on this machine, and DAS_CA_FILE for one with a certificate. DAS_LOCAL_URL repeats the address of a cluster that `das` may start again. That cluster no longer stops when it is idle, because another user could then open its port.',
    )
    .addOption(new Option('--for-client', 'print what the Python and TypeScript clients need, as JSON').hideHelp())
    .addOption(new Option('--if-running', 'with --for-client: start no cluster').hideHelp())
    .addOption(
      new Option('-S, --sshlogin <hosts>', 'with --for-client: connect these hosts').argParser(collect).hideHelp(),
    )
    .action(bound(async () => (await import('../commands/env.js')).printEnv));
  program
    .command('doctor')
    .description('check this machine and the cluster for problems')
    .option(
      '--install',
      'only download the programs that this machine lacks, without root; DAS_PROGRAMS_DIR changes their folder, and DAS_CONDA_MIRROR and DAS_DEBIAN_MIRROR their source',
    )
    .action(bound(async () => (await import('../commands/doctor/doctor.js')).runDoctor));
}

/** Defines the commands that list and manage the nodes of a cluster. */
export function addNodeCommands(program: Command, bound: Bind): void {
  addListOptions(program.command('nodes'))
    .description('list the nodes with their state, load and labels')
    .option(
      '--wide',
      'list the members as the gossip protocol of one node sees them: addresses, routes, round-trip times and services',
    )
    .action(bound(async () => (await import('../commands/nodes.js')).printNodes));
  const node = program.command('node').description('add, invite, drain, resume, remove and replace nodes');
  node
    .command('add <hosts...>')
    .summary('use machines for all jobs; they need only SSH')
    .description(
      'Connect to machines over SSH, and save them for all jobs. A host is [SLOTS/][USER@]HOST[:PORT]. It needs neither das nor root. `das run -S HOST` uses a host for one job. DAS_SSH_FOLDER changes the folder of das on the host, and DAS_SSH_SETUP is a line that its shell runs first, such as `conda activate ml`.',
    )
    .action(bound(async () => (await import('../commands/hosts/node-commands.js')).addHosts));
  node
    .command('invite')
    .description('print the command with which a machine joins the cluster')
    .addOption(
      new Option(
        '--role <role>',
        'a worker only runs items; control also accepts jobs and can lead; server is for `das join --server` (default: worker; control with MQTT)',
      ).choices(['worker', 'control', 'server']),
    )
    .option('--uses <n>', 'number of machines that can join, or any (default: 1)')
    .option('--expires <duration>', 'duration of its validity, such as 10m or 30d (default: 1h)')
    .action(bound(async () => (await import('../commands/join/node-access.js')).inviteNode));
  node
    .command('drain <node>')
    .description('stop new work on a node, even after the node restarts; running work continues')
    .option('--wait', 'wait until the node has finished and stored its running work')
    .action(bound(async () => (await import('../commands/nodes.js')).setDrained('drain')));
  node
    .command('resume <node>')
    .description('allow new work on a drained node')
    .action(bound(async () => (await import('../commands/nodes.js')).setDrained('resume')));
  node
    .command('remove <node>')
    .description(
      'revoke the credential of a node that has joined, and replace the keys that it knows; delete the files of a host over SSH; or forget an absent node of `das up`',
    )
    .action(bound(async () => (await import('../commands/join/node-access.js')).removeNode));
  node
    .command('replace <name>')
    .description('remove a server machine that is lost for good, and print the command with which its successor joins')
    .option(...yesOption)
    .action(bound(async () => (await import('../commands/join/node-access.js')).replaceServer));
}

/** Returns the options of a command that starts nodes. */
function createStartOptions(command: StartCommand): Option[] {
  return startFields.flatMap((field) => {
    const { flag, value, isList, choices, conflicts = [] } = field;
    const help = findStartHelp(field, command);
    if (help === undefined) return [];
    const option = new Option(value ? `${flag} <${value}>` : flag, isList ? `${help}; can be repeated` : help);
    if (isList) option.argParser(collect);
    if (choices) option.choices(choices);
    return option.conflicts([...conflicts]).hideHelp(help === '');
  });
}

function addStartOptions(command: Command, name: StartCommand): Command {
  for (const option of createStartOptions(name)) command.addOption(option);
  return command.option(...yesOption);
}

/** Defines the commands that request nodes from Slurm. */
export function addAllocCommands(program: Command, bound: Bind): void {
  const load = () => import('../commands/alloc.js');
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

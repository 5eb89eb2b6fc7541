import { limits, nodeFilterSchema } from '@das/contracts';
import { type Command, Option } from 'commander';
import { yesOption } from './commands/safety/confirm-loss.js';
import { addStartOptions } from './commands/up/up-options.js';
import type { Bind } from './context.js';

/** Adds the options that `das nodes` and `das members` share. The node validates their values. */
function addListOptions(command: Command): Command {
  for (const [name, field] of Object.entries(nodeFilterSchema.shape)) {
    const type = field.unwrap();
    const option = new Option(type.type === 'boolean' ? `--${name}` : `--${name} <${name}>`, field.description);
    command.addOption('options' in type ? option.choices(type.options) : option);
  }
  return command.option('--all', `list all nodes (default: ${limits.listedNodesMax}, nodes with problems first)`);
}

/** Defines the commands that start, show and manage a cluster. */
export function addClusterCommands(program: Command, bound: Bind): void {
  addStartCommands(program, bound);
  addStatusCommands(program, bound);
  addMembershipCommands(program, bound);
  addMaintenanceCommands(program, bound);
}

function addMaintenanceCommands(program: Command, bound: Bind): void {
  program
    .command('restart')
    .description('restart the nodes of this machine with the installed version; NATS and Postgres keep running')
    .option(
      '--rolling',
      'restart one node at a time and the leader last, so that the cluster stays available; running items begin again, so drain first to keep them',
    )
    .action(bound(async () => (await import('./commands/maintenance/restart.js')).restartNodes));
  program
    .command('backup <file>')
    .description('write the jobs, results and keys of the cluster to a new .tar.gz file; jobs can keep running')
    .option('--objects', 'also include the code and the files of ended jobs (default: only of unfinished jobs)')
    .option('--no-secrets', 'omit the token, the authority and the gossip keys')
    .action(bound(async () => (await import('./commands/maintenance/backup.js')).backUp));
  program
    .command('server')
    .description('manage the three server machines of `das up --replicas 3`')
    .command('replace <name>')
    .description('remove a server machine that is lost for good, and print the command with which its successor joins')
    .option(...yesOption)
    .action(bound(async () => (await import('./commands/join/node-access.js')).replaceServer));
  program
    .command('restore [file]')
    .description('fill an empty home and an empty database from a backup')
    .option('--database-only', 'without a file: prepare the database in DAS_DATABASE_URL after pg_restore')
    .action(bound(async () => (await import('./commands/maintenance/backup.js')).restore));
}

function addStartCommands(program: Command, bound: Bind): void {
  const up = program.command('up').description('run a cluster on this machine until Ctrl-C');
  addStartOptions(up, 'up').action(bound(async () => (await import('./commands/up/up.js')).runCluster));
  const join = program
    .command('join [url] [invitation]')
    .summary('add this machine to a cluster as a node; `das node invite` prints the complete command')
    .description(
      'Add this machine to a cluster as a node. `das up --bind` and `das node invite` print the complete command. The invitation - means standard input. Without arguments, start the node of this machine again. With only the URL, follow its cluster to a new address.',
    );
  addStartOptions(join, 'join').action(bound(async () => (await import('./commands/join/join.js')).joinCluster));
  program
    .command('down')
    .description('stop the local cluster, or the node that has joined one')
    .action(bound(async () => (await import('./commands/down.js')).stopCluster));
}

function addStatusCommands(program: Command, bound: Bind): void {
  program
    .command('status')
    .description('show the nodes and the jobs; during an outage, show the cause and the next step, and exit with 1')
    .action(bound(async () => (await import('./commands/status/status.js')).printStatus));
  program
    .command('open')
    .description('open the web page of the cluster in the browser, and print its address')
    .option('--credentials', 'open no page, but print the addresses and the token of the cluster as JSON, for programs')
    .action(bound(async () => (await import('./commands/open.js')).open));
  program
    .command('top')
    .description('show nodes and jobs live, until q or Ctrl-C; without a terminal, print them once')
    .action(bound(async () => (await import('./commands/top/top.js')).showTop));
  addListOptions(program.command('nodes'))
    .description('list the nodes with their state, load and labels')
    .action(bound(async () => (await import('./commands/nodes.js')).printNodes));
  addNodeCommands(program, bound);
  program
    .command('leader')
    .description('show the leader, which assigns work to the nodes')
    .action(bound(async () => (await import('./commands/cluster.js')).printLeader));
  program
    .command('doctor')
    .description('check this machine and the cluster for problems')
    .action(bound(async () => (await import('./commands/doctor/doctor.js')).runDoctor));
}

function addNodeCommands(program: Command, bound: Bind): void {
  const node = program.command('node').description('invite, remove, drain and resume nodes');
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
    .action(bound(async () => (await import('./commands/join/node-access.js')).inviteNode));
  node
    .command('remove <node>')
    .description(
      'revoke the credential of a node that has joined, and replace the keys that it knows; or forget an absent node of `das up`',
    )
    .action(bound(async () => (await import('./commands/join/node-access.js')).removeNode));
  node
    .command('drain <node>')
    .description('stop new work on a node, even after the node restarts; running work continues')
    .action(bound(async () => (await import('./commands/nodes.js')).setDrained('drain')));
  node
    .command('resume <node>')
    .description('allow new work on a drained node')
    .action(bound(async () => (await import('./commands/nodes.js')).setDrained('resume')));
}

function addMembershipCommands(program: Command, bound: Bind): void {
  addListOptions(program.command('members'))
    .description('list the members of the cluster, as the gossip protocol of one node reports them')
    .option(
      '--wide',
      'also show routes, services, labels, incarnations, round-trip times and the state of the gossip protocol',
    )
    .action(bound(async () => (await import('./commands/members.js')).printMembers));
  const keys = program
    .command('gossip')
    .description('manage the encryption keys of the gossip protocol')
    .command('keys')
    .description(
      'change the encryption keys without downtime: generate, install and use a new key, then remove the old one. The key - means standard input',
    );
  keys
    .command('list')
    .description('list the keys of each node')
    .action(bound(async () => (await import('./commands/gossip-keys.js')).listKeys));
  keys
    .command('generate')
    .description('print a new key, without installing it')
    .action(bound(async () => (await import('./commands/gossip-keys.js')).generateKey));
  const steps = {
    install: 'install a key on every node, so that it can decrypt messages',
    use: 'encrypt with an installed key on every node; <key> may be its fingerprint',
    remove: 'remove a key that is no longer used for encryption from every node; <key> may be its fingerprint',
  } as const;
  for (const [action, description] of Object.entries(steps) as [keyof typeof steps, string][]) {
    const step = keys.command(`${action} <key>`).description(description);
    if (action !== 'install')
      step.option(
        '--foreign-changed',
        'confirm that you have already changed the keys of foreign members, which are not DAS nodes',
      );
    step.action(bound(async () => (await import('./commands/gossip-keys.js')).changeKeys(action)));
  }
}

import { type Command, Option } from 'commander';
import { yesOption } from '../commands/confirm-loss.js';
import type { Bind } from '../context.js';

/** Defines the commands for logins and tokens. */
export function addAccessCommands(program: Command, bound: Bind): void {
  const loadLogin = () => import('../commands/access/login.js');
  const loadTokens = () => import('../commands/access/tokens.js');
  program
    .command('login [url] [token]')
    .summary('use a cluster on other machines; `das token create` prints the complete command')
    .description(
      'Use a cluster on other machines whenever no cluster runs on this one. Without the token, read it from standard input or ask for it, which keeps it out of process lists and the history of the shell. An empty token keeps the stored one, for a cluster with a new address.',
    )
    .option(
      '--trust',
      'let the machines of the cluster run your jobs with your files and variables; without a URL, applies to the cluster that commands use',
    )
    .action(bound(async () => (await loadLogin()).logIn));
  program
    .command('logout')
    .description('forget the login and every --trust; the token stays valid')
    .action(bound(async () => (await loadLogin()).logOut));
  const token = program.command('token').description('manage the tokens of users');
  token
    .command('create <user>')
    .description('create a token, and print it once')
    .option('--scope <scopes>', 'permissions of the token, separated by commas (default: submit,network)')
    .option('--expires <duration>', 'time after which the token is invalid, such as 12h or 30d (default: never)')
    .option('--note <text>', 'purpose of the token, for `das token list`')
    .option('--certificate', 'also write USER.crt, USER.key and ca.crt for gRPC to the current folder')
    .option(
      '--nats-credential <file>',
      'also write a credential for NATS to this file; with -, print it instead of the token',
    )
    .action(bound(async () => (await loadTokens()).createToken));
  token
    .command('list')
    .description('list the tokens, without their secrets')
    .action(bound(async () => (await loadTokens()).printTokens));
  token
    .command('revoke <id-or-file>')
    .description(
      'make a token invalid, with its sessions and its certificate; or the NATS credential in a file, whose path ends with .creds or has a slash',
    )
    .action(bound(async () => (await loadTokens()).revokeToken));
}

/** Defines the commands for the policies of a cluster. */
export function addConfigCommands(program: Command, bound: Bind): void {
  const load = () => import('../commands/config.js');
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

/** Defines the group `das cluster`. */
export function addMaintenanceCommands(program: Command, bound: Bind): void {
  const cluster = program
    .command('cluster')
    .description('restart, back up, restore and set up a cluster, and replace its keys');
  cluster
    .command('restart')
    .description('restart the nodes of this machine with the installed version; NATS and Postgres keep running')
    .option('--rolling', 'restart one node at a time and the leader last, so that the cluster stays available')
    .option('--now', 'interrupt the running items with effects, which otherwise get up to 5 minutes to finish')
    .action(bound(async () => (await import('../commands/maintenance/restart.js')).restartNodes));
  cluster
    .command('backup <file>')
    .description('write the jobs, results, files and keys of the cluster to a new .tar.gz file; jobs can keep running')
    .option('--no-secrets', 'omit the token, the authority and the gossip keys')
    .action(bound(async () => (await import('../commands/maintenance/backup.js')).backUp));
  addRestoreCommand(cluster, bound);
  addSetupCommand(cluster, bound);
  addCredentialCommand(cluster, bound);
  addKeyCommands(cluster.command('rotate-keys').description('replace all secrets, or only the keys of gossip'), bound);
}

function addRestoreCommand(cluster: Command, bound: Bind): void {
  cluster
    .command('restore [file]')
    .description('fill an empty home and an empty database from a backup')
    .option('--database-only', 'without a file: prepare the database in DAS_DATABASE_URL after pg_restore')
    .addOption(
      new Option(
        '--trial',
        'make a copy for a test: it has neither the address nor the alert-webhook of the old cluster, and runs no items',
      ).conflicts('databaseOnly'),
    )
    .addOption(
      new Option(
        '--setup-dir <dir>',
        'put the keys into this folder of `das cluster setup`, which must then run again; Compose does both',
      ).conflicts(['databaseOnly', 'trial']),
    )
    .action(bound(async () => (await import('../commands/maintenance/restore.js')).restore));
}

function addCredentialCommand(cluster: Command, bound: Bind): void {
  cluster
    .command('credential <service> <node>')
    .summary('issue the credential with which your own program replaces a service')
    .description(
      'Issue the credential with which your own program replaces a service of a node. Run it while the cluster runs, on the machine that has started it. See docs/guides/cluster/replace-a-service.md.',
    )
    .requiredOption('--out <dir>', 'folder for SERVICE.creds and ca.crt')
    .option('--expires <duration>', 'time after which the credential is invalid, such as 90d (default: never)')
    .option('--renew', 'replace the files; the earlier credential stays valid until you revoke it')
    .action(bound(async () => (await import('../commands/access/service-credential.js')).issueServiceCredential));
}

function addSetupCommand(cluster: Command, bound: Bind): void {
  cluster
    .command('setup')
    .summary('create the secrets and settings for servers and nodes that you start yourself')
    .description(
      'Create the secrets and settings for servers and nodes that you start yourself, for example in containers. A repetition keeps all secrets. See docs/guides/cluster/containers.md and docs/guides/cluster/kubernetes.md.',
    )
    .option('--out <dir>', 'folder for the files (default with --nats: nats-server in the home)')
    .option('--control <hosts>', 'host names of the control nodes, separated by commas')
    .option('--bus <hosts>', 'host names of the NATS servers, separated by commas (default: bus)')
    .option('--database <hosts>', 'host names of Postgres and its standbys, separated by commas (default: db)')
    .addOption(
      new Option(
        '--nats',
        'only print the configuration for a NATS server of your own, with the authority of the home',
      ).conflicts(['control', 'bus', 'database']),
    )
    .addOption(
      new Option(
        '--kubernetes <release>',
        'print the Secrets for this release of the Helm chart, for `kubectl apply --server-side -f -`',
      ).conflicts(['control', 'bus', 'database', 'nats']),
    )
    .action(bound(async () => (await import('../commands/access/setup.js')).setUp));
}

function addKeyCommands(rotate: Command, bound: Bind): void {
  rotate
    .command('all')
    .description(
      'replace the authority and all other secrets of a stopped cluster; jobs stay, machines join again, and users need new tokens',
    )
    .option(...yesOption)
    .action(bound(async () => (await import('../commands/maintenance/rotate.js')).rotateSecrets));
  rotate
    .command('gossip [key]')
    .summary('replace the encryption key of gossip, without downtime')
    .description(
      'Replace the encryption key of gossip on all nodes, without downtime. The new key is random unless you give one: 16, 24 or 32 bytes as base64, or - for standard input. A node that is down gets it when it returns.',
    )
    .option('--list', 'only list the keys of each node')
    .action(bound(async () => (await import('../commands/gossip-keys.js')).rotateGossipKey));
}

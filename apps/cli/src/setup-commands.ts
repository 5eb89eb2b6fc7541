import { Argument, type Command, Option } from 'commander';
import { listCommands } from './completion/command-table.js';
import { scriptFormats } from './completion/shell-scripts.js';
import type { Bind } from './context.js';

const completionHelp = `
Run the line for your shell once, and again after an update of das:
  bash  das completion bash > ~/.das.bash     and add to ~/.bashrc: source ~/.das.bash
  zsh   das completion zsh > ~/.das.zsh       and add to ~/.zshrc, after compinit: source ~/.das.zsh
  fish  das completion fish > ~/.config/fish/completions/das.fish`;

/** Defines `das cluster setup`. */
export function addSetupCommand(cluster: Command, bound: Bind): void {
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
    .action(bound(async () => (await import('./commands/access/setup.js')).setUp));
}

/** Defines the group `das service`. */
export function addServiceCommands(program: Command, bound: Bind): void {
  const service = program
    .command('service')
    .description('run the cluster or the node of this machine as a systemd service');
  const addServiceCommand = (name: string): Command =>
    service
      .command(name)
      .option('--system', 'use a service of the system, which requires root (default: a service of your user)')
      .option('--name <name>', 'name of the service; each home needs its own', 'das');
  addServiceCommand('install')
    .description('let systemd repeat the last `das up` or `das join` of this home, now and after every boot')
    .option('--print', 'only print the unit')
    .action(bound(async () => (await import('./commands/service/service.js')).installService));
  addServiceCommand('uninstall')
    .description('stop the service and delete its unit; the data of the cluster stays')
    .action(bound(async () => (await import('./commands/service/service.js')).uninstallService));
}

/** Defines `das completion`. */
export function addCompletionCommand(program: Command, bound: Bind): void {
  program
    .command('completion')
    .description('print the script with which a shell completes the commands and flags of das')
    .addArgument(new Argument('<shell>').choices(Object.keys(scriptFormats)))
    .addHelpText('after', completionHelp)
    .action(
      bound(
        async () =>
          ({ io }, shell) =>
            io.out(`${scriptFormats[shell as keyof typeof scriptFormats](listCommands(program))}\n`),
      ),
    );
}

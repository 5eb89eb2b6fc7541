import { type Command, Argument } from 'commander';
import type { Bind } from '../context.js';
import { listCommands } from './command-tree.js';
import { scriptFormats } from './completion.js';

const completionHelp = `
Run the line for your shell once, and again after an update of das:
  bash  das completion bash > ~/.das.bash     and add to ~/.bashrc: source ~/.das.bash
  zsh   das completion zsh > ~/.das.zsh       and add to ~/.zshrc, after compinit: source ~/.das.zsh
  fish  das completion fish > ~/.config/fish/completions/das.fish`;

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
    .action(bound(async () => (await import('../commands/service/service.js')).installService));
  addServiceCommand('uninstall')
    .description('stop the service and delete its unit; the data of the cluster stays')
    .action(bound(async () => (await import('../commands/service/service.js')).uninstallService));
}

/** Defines `das completion`. A person needs it once, so it takes no place in the list of commands. */
export function addCompletionCommand(program: Command, bound: Bind): void {
  program
    .addHelpText('after', '`das completion --help` shows how your shell completes commands and flags.')
    .command('completion', { hidden: true })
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

import { locateFile } from '@das/kernel/installation';
import type { Command } from 'commander';
import type { Action, Bind, GlobalOptions } from './context.js';
import { addAccessCommands, addConfigCommands, addMaintenanceCommands } from './definitions/admin-commands.js';
import {
  addAllocCommands,
  addNodeCommands,
  addStartCommands,
  addStatusCommands,
} from './definitions/cluster-commands.js';
import { getPath, listBelow } from './definitions/command-tree.js';
import { addIntroduction } from './definitions/help-texts.js';
import { addJobCommands } from './definitions/job-commands.js';
import { addCompletionCommand, addServiceCommands } from './definitions/setup-commands.js';
import { addSubmitCommands } from './definitions/submit-commands.js';
import { HintingCommand } from './definitions/usage-hints.js';
import type { ProcessIo } from './process-io.js';

const docsFolder = locateFile('docs');

/** The headings of the help, and the functions that define their commands. */
const groups = {
  Run: [addSubmitCommands],
  Results: [addJobCommands],
  Watch: [addStatusCommands],
  Machines: [addStartCommands, addNodeCommands, addAllocCommands, addServiceCommands],
  Access: [addAccessCommands],
  Other: [addConfigCommands, addMaintenanceCommands, addCompletionCommand],
};

/** The command that a command line names. Its module is not loaded yet. */
export interface ChosenCommand {
  readonly command: Command;
  readonly load: () => Promise<Action<GlobalOptions>>;
}

/**
 * Defines the command line `das`. The parser prints help and usage errors itself, and then throws a CommanderError. If `args` begin with `run`,
 * the other groups are omitted, because their options would delay each job. The parser runs no command, but passes it to `onChosen`.
 */
export function buildProgram(
  io: Pick<ProcessIo, 'out' | 'err'>,
  version: string,
  args: readonly string[] = [],
  onChosen?: (chosen: ChosenCommand) => void,
): Command {
  const program = new HintingCommand('das', args)
    .description('Run a command or a script on all your machines.')
    .version(version)
    .option('--home <dir>', 'folder of the local cluster (default: DAS_HOME, or ~/.local/state/das/HOST)')
    .option(
      '--url <urls>',
      'URLs of nodes, separated by commas (default: DAS_URL, the nodes of the local cluster, or the login)',
    )
    .option('--json', 'print results, progress and errors as JSON')
    .addHelpText('after', `\nMessages name pages such as docs/reference/settings.md. These pages are in ${docsFolder}`)
    .exitOverride()
    .configureOutput({
      writeErr: (text) => io.err(text.trimEnd()),
      writeOut: (text) => void io.out(text).catch(() => undefined),
    })
    .showHelpAfterError(formatHelpHint('das'));
  const bindAction: Bind = (load) =>
    function (this: Command): void {
      onChosen?.({ command: this, load: load as ChosenCommand['load'] });
    };
  for (const [heading, definitions] of Object.entries(args[0] === 'run' ? { Run: groups.Run } : groups))
    for (const define of definitions) define(program.commandsGroup(`${heading}:`), bindAction);
  for (const command of listBelow(program)) command.showHelpAfterError(formatHelpHint(`das ${getPath(command)}`));
  return addIntroduction(program).helpCommand(true);
}

const formatHelpHint = (command: string): string => `(run \`${command} --help\` for details)`;

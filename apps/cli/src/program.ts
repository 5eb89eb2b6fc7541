import { fileURLToPath } from 'node:url';
import { Command } from 'commander';
import { addAccessCommands } from './access-commands.js';
import type { GlobalOptions } from './client/endpoint.js';
import { addClusterCommands } from './cluster-commands.js';
import { addAllocCommands } from './commands/alloc/alloc-commands.js';
import { addConfigCommands } from './commands/config/config-commands.js';
import { checkUrlApplies } from './commands/safety/home-commands.js';
import { runWithCluster } from './commands/up/implicit-cluster.js';
import { type Action, createContext } from './context.js';
import { addJobCommands } from './job-commands.js';
import type { ProcessIo } from './process-io.js';
import { addSetupCommands } from './setup-commands.js';
import { addSubmitCommands } from './submit-commands.js';

const docsFolder = fileURLToPath(new URL('../../../docs', import.meta.url));

/** Defines the command line `das`. The parser prints help and usage errors itself, and then throws a CommanderError. */
export function buildProgram(io: ProcessIo, version: string): Command {
  const program = new Command('das')
    .description('Run a script on all your machines.')
    .version(version)
    .option(
      '--home <dir>',
      'folder of the local cluster (default: DAS_HOME, or .das in the current folder or above, or ~/.local/state/das/HOST)',
    )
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
  const bindAction = <Options extends GlobalOptions>(load: () => Promise<Action<Options>>) =>
    async function (this: Command): Promise<void> {
      checkUrlApplies(this);
      const action = await load();
      const given = createContext(io, this.optsWithGlobals<Options>());
      await runWithCluster(given, this.name(), (context) => action(context, this.args[0] ?? '', this.args));
    };
  addClusterCommands(program, bindAction);
  addSubmitCommands(program, bindAction);
  addJobCommands(program, bindAction);
  addAccessCommands(program, bindAction);
  addConfigCommands(program, bindAction);
  addAllocCommands(program, bindAction);
  addSetupCommands(program, bindAction);
  for (const command of program.commands) command.showHelpAfterError(formatHelpHint(`das ${command.name()}`));
  return program;
}

const formatHelpHint = (command: string): string => `(run \`${command} --help\` for details)`;

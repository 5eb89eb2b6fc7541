import { type Command, CommanderError, Option } from 'commander';
import type { Bind } from '../context.js';
import { execFields } from '../core/options.js';
import { addIntroduction, shortRunHelp } from './help-texts.js';
import { addJobOptions, collect, inputFlags, scriptFlags } from './job-options.js';

const exitCodesHelp = `
Exit codes: 0 succeeded, 1 failed, 2 invalid arguments or input, 130 cancelled.
Ctrl-C cancels the job and waits for its running items; a second one ends them.
If the terminal closes, das exits with 129 and cancels the job. A sandbox job continues.
If the reader of the result closes the pipe (| head), a command that still runs is cancelled. The exit code is then 141.`;

const execCodesHelp = `
Exit codes: the exit code of the command; 128 + n if signal n ended the command; 125 if the command could not run or was lost.
Ctrl-C stops the command.`;

const detachFlags = { results: { '--detach': 'submit the job, print its ID and exit' } };

/** Defines the commands that submit a job. */
export function addSubmitCommands(program: Command, bound: Bind): void {
  const common = {
    '--command [text]':
      'shell text to which no item is appended, or a program with unchanged arguments: --command -- PROGRAM ARGUMENT…',
    '--dry-run': 'print the commands, the number of items, the nodes and what would be sent; run nothing',
  };
  const input = {
    '--line-by-line': 'write the items as lines to the standard input of the command, which prints one line for each',
    '--sample <n>': 'run only the first n items, as a sample that `das jobs` does not list',
  };
  const results = {
    '--set idempotency-key=<key>': 'the same command with the same key gets the same job, and starts no other',
    '--set metadata=<json>': 'small JSON object that describes the job, such as {"order":7}',
  };
  const run = addJobOptions(program.command('run [script] [arguments...]'), [
    inputFlags,
    { common, input, results },
    scriptFlags,
    detachFlags,
  ])
    .usage('[options] COMMAND… [::: ITEM…]…  |  SCRIPT [options] [::: ITEM…]…')
    .summary('run a script, a program or a command')
    .description(
      'Run a command for each item, as GNU parallel does: without a placeholder, the item is appended. {#} is its number. Options come before the command. ' +
        'Or run a script, a folder or an archive that defines map(item) or main(params). ' +
        'Items run in your folder, with your programs and variables. With --sandbox, they have only what you send.',
    )
    .addHelpText('after', exitCodesHelp)
    .action(bound(async () => (await import('../commands/run/run.js')).run));
  addShortHelp(addIntroduction(run));
  addRetryCommand(program, bound);
  addExecCommand(program, bound);
}

function addExecCommand(program: Command, bound: Bind): void {
  const execCommand = program
    .command('exec <program...>')
    .summary('run a command once, on one node or on each')
    .description(
      'Run a command once. Its output appears while it runs. It is never started twice, even if its node is lost: das exec --node node-2 -- df -h',
    )
    .option(
      '--each',
      'run the command on each available node that matches --node and --label; each output line begins with the name of its node',
    )
    .option(
      '--include <path>',
      'with --sandbox or --each: file, folder or quoted pattern below the current folder to send with the command; can be repeated',
      collect,
    )
    .option(
      '--stdin',
      'send standard input to the cluster, and then start the command with it (default: empty standard input)',
    )
    .option('--grace <time>', 'time between SIGTERM and SIGKILL when the command is stopped, up to 10m (default: 10s)')
    .option('--detach', 'print the ID of the job and exit; `das logs -f ID` shows the output')
    .showHelpAfterError('(put -- before the program: das exec -- ls -l)')
    .addHelpText('after', execCodesHelp)
    .action(bound(async () => (await import('../commands/exec.js')).exec));
  addJobOptions(execCommand, [], execFields);
}

function addRetryCommand(program: Command, bound: Bind): void {
  const common = {
    '--script <file>': 'corrected script, folder or archive (default: the code of the old job)',
    '--command <text>': 'corrected shell command',
    '--all': 'run all items again, also those that succeeded',
    '--in-doubt': 'also run the interrupted items whose changed files the job has named',
  };
  addJobOptions(program.command('retry <id>'), [{ common }, scriptFlags, detachFlags])
    .summary('run the failed items of a job again')
    .description(
      'Run the items that failed or never ran in an ended job, and print the complete result. ' +
        'Also continues a job that was cancelled or waits, and skips what later jobs of the same command have finished. The items come from the old job, and so do all options that you do not specify.',
    )
    .addHelpText('after', exitCodesHelp)
    .action(bound(async () => (await import('../commands/retry.js')).retry));
}

/** Lets `das run -h` print the short text. `--help` still prints everything. */
const addShortHelp = (command: Command): Command =>
  command
    .helpOption('--help', 'show this help; -h shows the common flags')
    .addOption(new Option('-h').hideHelp())
    .on('option:h', () => {
      command.configureOutput().writeOut?.(shortRunHelp);
      throw new CommanderError(0, 'commander.helpDisplayed', '(outputHelp)');
    });

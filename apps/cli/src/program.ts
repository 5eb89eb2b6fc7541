import { Command, CommanderError, Option } from 'commander';
import type { GlobalOptions } from './client/endpoint.js';
import { printLeader, printStatus } from './commands/cluster.js';
import { runDoctor } from './commands/doctor/doctor.js';
import { stopCluster } from './commands/down.js';
import { exec, execFields } from './commands/exec.js';
import { printFailures } from './commands/failures.js';
import { fetchFiles } from './commands/files.js';
import { changeKeys, generateKey, listKeys } from './commands/gossip-keys.js';
import { cancel, deleteJob, printEvents, printJob, printJobs, printLogs } from './commands/jobs.js';
import { printMembers } from './commands/members.js';
import { printNodes, setDrained } from './commands/nodes.js';
import { open } from './commands/open.js';
import { printResults } from './commands/results.js';
import { retry } from './commands/retry.js';
import { run } from './commands/run.js';
import { sync } from './commands/sync.js';
import { showTop } from './commands/top/top.js';
import { runWithCluster } from './commands/up/implicit-cluster.js';
import { joinCluster, runCluster } from './commands/up/up.js';
import { type Context, createContext } from './context.js';
import { addJobOptions, collect, inputFlags, outputHelp, scriptFlags, withItemsHelp } from './job-options.js';
import type { ProcessIo } from './process-io.js';

type Action<Options extends GlobalOptions> = (
  context: Context<Options>,
  argument: string,
  all: readonly string[],
) => Promise<void>;

/** Defines the command line `das`. The parser prints help and usage errors itself, and then throws a CommanderError. */
export function buildProgram(io: ProcessIo, version: string): Command {
  const program = new Command('das')
    .description('Run a script on all your machines.')
    .version(version)
    .option(
      '--home <dir>',
      'folder of the local cluster (default: DAS_HOME, or .das in the current folder or above, or ~/.local/state/das/HOST)',
    )
    .option('--url <urls>', 'URLs of nodes, separated by commas (default: DAS_URL, or the nodes of the local cluster)')
    .option('--json', 'print results, progress and errors as JSON')
    .exitOverride()
    .configureOutput({
      writeErr: (text) => io.err(text.trimEnd()),
      writeOut: (text) => void io.out(text).catch(() => undefined),
    })
    .showHelpAfterError(formatHelpHint('das'));
  const bindAction = <Options extends GlobalOptions>(action: Action<Options>) =>
    async function (this: Command): Promise<void> {
      const given = createContext(io, this.optsWithGlobals<Options>());
      await runWithCluster(given, this.name(), (context) => action(context, this.args[0] ?? '', this.args));
    };
  addClusterCommands(program, bindAction);
  addStatusCommands(program, bindAction);
  addMembershipCommands(program, bindAction);
  runCommands(program, bindAction);
  addJobCommands(program, bindAction);
  for (const command of program.commands) command.showHelpAfterError(formatHelpHint(`das ${command.name()}`));
  return program;
}

const formatHelpHint = (command: string): string => `(run \`${command} --help\` for details)`;

type Bind = <Options extends GlobalOptions>(action: Action<Options>) => (this: Command) => Promise<void>;

const gpusHelp = 'GPUs for jobs, such as 0,1 or none (default: CUDA_VISIBLE_DEVICES, or all that nvidia-smi lists)';
const resetHelp = 'forget the options and the DAS_… and OTEL_… settings of the last start (default: use them again)';

const describeAllow = (flags: string): string =>
  `permit ${flags} of jobs below this folder; can be repeated (default: nothing, but a cluster on loopback permits what you can access)`;

function addClusterCommands(program: Command, bound: Bind): void {
  program
    .command('up')
    .description('run a cluster on this machine until Ctrl-C')
    .option('--nodes <n>', 'number of nodes, 1 to 64; they divide the cores and GPUs of this machine (default: 1)')
    .option('--detach', 'run in the background, until `das down`')
    .option(
      '--bind <addr>',
      'address for REST and NATS; other machines can connect unless it is a loopback address (default: 127.0.0.1)',
    )
    .option(
      '--port <port>',
      'REST port of the first node; the other nodes use the next ports (default: the previous ports, or free ports)',
    )
    .option('--nats-port <port>', 'port of NATS (default: the previous port, or a free port)')
    .option('--gpus <list>', gpusHelp)
    .option('--split', 'run each service in its own process')
    .option('--env <name>', 'variable of your shell that all jobs on this machine get; can be repeated', collect)
    .option('--allow-read <dir>', describeAllow('--read'), collect)
    .option('--allow-write <dir>', describeAllow('--read and --write'), collect)
    .option('--reset', resetHelp)
    .addOption(new Option('--supervised').hideHelp())
    .addOption(new Option('--stop-when-idle').hideHelp())
    .action(bound(runCluster));
  program
    .command('join <address>')
    .description('add this machine to a cluster as a node; `das up --bind` prints the complete command')
    .option(
      '--token <token>',
      'token of the cluster (default: DAS_TOKEN, the file DAS_TOKEN_FILE, or the saved token of the local cluster)',
    )
    .option(
      '--token-file <file>',
      'file that contains the token; unlike --token, it keeps the token out of process lists',
    )
    .option('--name <name>', 'name of the node (default: the previous name, or the host name with a random suffix)')
    .option('--bind <addr>', 'address for REST (default: 127.0.0.1)')
    .option('--port <port>', 'REST port (default: the previous port, or a free port)')
    .option('--gpus <list>', gpusHelp)
    .option('--split', 'run each service in its own process')
    .option('--env <name>', 'variable of your shell that all jobs on this machine get; can be repeated', collect)
    .option('--allow-read <dir>', describeAllow('--read'), collect)
    .option('--allow-write <dir>', describeAllow('--read and --write'), collect)
    .option('--reset', resetHelp)
    .action(bound(joinCluster));
  program.command('down').description('stop the local cluster').action(bound(stopCluster));
}

function addStatusCommands(program: Command, bound: Bind): void {
  program
    .command('status')
    .description('show the nodes, the leader and the number of running jobs')
    .action(bound(printStatus));
  program
    .command('open')
    .description('open the web page of the cluster in the browser, and print its address')
    .action(bound(open));
  program
    .command('top')
    .description('show nodes and jobs live, until q or Ctrl-C; without a terminal, print them once')
    .action(bound(showTop));
  program.command('nodes').description('list the nodes with their state, load and labels').action(bound(printNodes));
  const node = program.command('node').description('stop new work on a node, or allow it again');
  node
    .command('drain <node>')
    .description('stop new work on a node, even after the node restarts; running work continues')
    .action(bound(setDrained('drain')));
  node
    .command('resume <node>')
    .description('allow new work on a drained node')
    .action(bound(setDrained('resume')));
  program.command('leader').description('show the leader, which assigns work to the nodes').action(bound(printLeader));
  program.command('doctor').description('check this machine and the cluster for problems').action(bound(runDoctor));
}

function addMembershipCommands(program: Command, bound: Bind): void {
  program
    .command('members')
    .description('list the members of the cluster, as the gossip protocol of one node reports them')
    .option('--wide', 'also show services, labels, incarnations, round-trip times and the state of the gossip protocol')
    .action(bound(printMembers));
  const keys = program
    .command('gossip')
    .description('manage the encryption keys of the gossip protocol')
    .command('keys')
    .description(
      'change the encryption keys without downtime: generate, install and use a new key, then remove the old one. The key - means standard input',
    );
  keys.command('list').description('list the keys of each node').action(bound(listKeys));
  keys.command('generate').description('print a new key, without installing it').action(bound(generateKey));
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
    step.action(bound(changeKeys(action)));
  }
}

const exitCodesHelp = `
Exit codes: 0 succeeded, 1 failed, 2 invalid arguments or input, 130 cancelled.
Ctrl-C cancels the job. After the job has ended, Ctrl-C only stops printing the result.
If the reader of the result closes the pipe (| head), das exits with 0. \`das results\` prints the whole result again.`;

const execCodesHelp = `
Exit codes: the exit code of the command; 128 + n if signal n ended the command; 125 if the command could not run or was lost.
Ctrl-C stops the command.`;

const detachFlags = { results: { '--detach': 'submit the job, print its ID and exit' } };

function runCommands(program: Command, bound: Bind): void {
  const common = {
    '--command [text]':
      'shell command to run instead of a script, or a program with its arguments: --command -- PROGRAM ARGUMENT…',
  };
  addJobOptions(program.command('run [script] [arguments...]'), [inputFlags, { common }, scriptFlags, detachFlags])
    .summary('run a script, a program or a command')
    .description(
      'Run a script, a folder or an archive (.zip, .tar, .tgz). The script defines map(item), which is called for every item, or main(params), which is called once. ' +
        'Or run any program with its arguments: it reads items as lines and writes results as lines.',
    )
    .addHelpText('after', exitCodesHelp)
    .action(bound(run));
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
      'file, folder or quoted pattern below the current folder to send with the command; can be repeated',
      collect,
    )
    .option(
      '--stdin',
      'send standard input to the cluster, and then start the command with it (default: empty standard input)',
    )
    .option('--grace <time>', 'time between SIGTERM and SIGKILL when the command is stopped, up to 10m (default: 10s)')
    .option('--output-size <size>', 'size limit for the output; later output is dropped (default: 1G)')
    .option('--detach', 'print the ID of the job and exit; `das logs -f ID` shows the output')
    .showHelpAfterError('(put -- before the program: das exec -- ls -l)')
    .addHelpText('after', execCodesHelp)
    .action(bound(exec));
  addJobOptions(execCommand, [], execFields);
  addJobOptions(program.command('sync <folder>'), [inputFlags, scriptFlags])
    .summary('run a folder or script again whenever its files change')
    .description(
      'Run a folder or script, and run it again whenever its files change, until Ctrl-C. A change cancels the current run.',
    )
    .action(bound(sync));
}

/** Defines `das retry`. */
function addRetryCommand(program: Command, bound: Bind): void {
  const common = {
    '--script <file>': 'corrected script, folder or archive (default: the code of the old job)',
    '--command <text>': 'corrected shell command',
    '--all': 'run all items again, also those that succeeded',
  };
  addJobOptions(program.command('retry <id>'), [{ common }, scriptFlags, detachFlags])
    .summary('run the failed items of a job again')
    .description(
      'Run the items that failed or never ran in an ended job, and print the complete result. ' +
        'Also continues a cancelled job. The items come from the old job, and so do all options that you do not specify.',
    )
    .addHelpText('after', exitCodesHelp)
    .action(bound(retry));
}

function addJobCommands(program: Command, bound: Bind): void {
  addRetryCommand(program, bound);
  program
    .command('jobs')
    .description('list jobs, newest first')
    .option(
      '--state <state>',
      'state of the listed jobs: submitted, splitting, running, gathering, finalizing, succeeded, failed or cancelled (default: any)',
    )
    .option('--limit <n>', 'maximum number of jobs, 1 to 1000', '20')
    .action(bound(printJobs));
  program
    .command('job <id>')
    .description('show a job; the ID `last` means the newest job')
    .option('--report', 'show how the job used its slots, and what would make the job faster')
    .action(bound(printJob));
  program
    .command('logs <id>')
    .description('print what the script of a job printed')
    .option('-f, --follow', 'continue until the job ends')
    .action(bound(printLogs));
  program
    .command('failures <id>')
    .description('show why items of a job failed; --json prints every failed item with its input')
    .action(bound(printFailures));
  program
    .command('results <id>')
    .description('print the result of a job, after its end')
    .option('--partial', 'print {"item":…,"value":…} for each item that is done, even if the job failed or still runs')
    .option(
      '--follow',
      'print results as they arrive; they are provisional until the job succeeds (exit code 1 if it fails, 130 if it is cancelled)',
    )
    .option('--output <file>', outputHelp)
    .option('--with-items', withItemsHelp)
    .action(bound(printResults));
  program
    .command('files <id>')
    .description('list the files that the script of a job wrote, or download them')
    .option(
      '--output-dir <dir>',
      'folder for the files; {n} is replaced by the number of the item. Existing files with the same content are skipped',
    )
    .option('--overwrite', 'replace files in --output-dir that have other content')
    .action(bound(fetchFiles));
  program
    .command('events <id>')
    .description('print the events of a job')
    .option('-f, --follow', 'continue until the job ends')
    .action(bound(printEvents));
  program.command('cancel <id>').description('cancel a job').action(bound(cancel));
  program.command('delete <id>').description('delete an ended job with its results and files').action(bound(deleteJob));
}

export { CommanderError };

import { softwareVersion } from '@das/contracts';
import { CommanderError } from 'commander';
import { addImplicitCluster } from './commands/up/implicit-cluster.js';
import { type GlobalOptions, createContext, withOneClient } from './context.js';
import { changeNames } from './core/changes.js';
import { shouldOutliveLogin } from './core/logout.js';
import { UsageError } from './core/parse.js';
import { formatOverview, getPath, takesJob } from './definitions/command-tree.js';
import { exitCodes, toExitCode } from './errors.js';
import { choosePresenter } from './presenter.js';
import { type ProcessIo, getIgnoredSignals } from './process-io.js';
import { type ChosenCommand, buildProgram } from './program.js';

/** Runs a command line. `args` does not contain the program name. Prints errors instead of throwing them. Resolves with the exit code. */
export async function runCli(args: readonly string[], io: ProcessIo): Promise<number> {
  let chosen: ChosenCommand | undefined;
  let own = args;
  const isJson = (): boolean => own.find((word) => word === '--json' || word === '--') === '--json';
  // The parser can print its errors only as text.
  const parserIo = { out: io.out, err: (line: string) => void (isJson() || io.err(line)) };
  try {
    const program = buildProgram(parserIo, softwareVersion, args, (found) => (chosen = found));
    if (args.length === 0) return await io.out(formatOverview(program)).then(() => exitCodes.succeeded);
    // Only `das run` and `das retry` need this module, which would delay every other command.
    if (args.includes('run') || args.includes('retry'))
      own = (await import('./input/run-line/first-word.js')).prepareArguments(program, args, io);
    await program.parseAsync(own, { from: 'user' });
    if (chosen !== undefined) await runCommand(chosen, io);
    return exitCodes.succeeded;
  } catch (thrown) {
    // The parser also throws after `--help` and `--version`, with exit code 0.
    if (thrown instanceof CommanderError && thrown.exitCode === 0) return exitCodes.succeeded;
    if (thrown instanceof CommanderError && !isJson()) return exitCodes.usage;
    const error = thrown instanceof CommanderError ? toUsageError(thrown) : thrown;
    const ownFields = chosen && getPath(chosen.command) === 'job set' ? changeNames : [];
    choosePresenter({ json: isJson() }, io).reportError(error, ownFields);
    return toExitCode(error);
  }
}

const toUsageError = ({ code, message }: CommanderError): UsageError =>
  new UsageError(
    code === 'commander.help' ? 'a command is missing; --help lists them' : message.replace(/^error: /, ''),
  );

async function runCommand({ command, load }: ChosenCommand, io: ProcessIo): Promise<void> {
  const path = getPath(command);
  const options = command.optsWithGlobals<GlobalOptions>();
  checkUrlApplies(path, options);
  await prepareForLogout(path, options, io);
  const action = await load();
  const { context: given, release } = addImplicitCluster(createContext(io, options), path);
  const context = jobCommands.test(path)
    ? (await import('./modes/waiting-jobs.js')).withoutAbandonedJobs(given)
    : given;
  try {
    const [first = '', ...rest] = command.args;
    if (first !== 'last' || !takesJob(path)) return await action(context, first, command.args);
    // All requests name the same job. A repeated request for `last` could delete a second job, or retry the retry.
    const shared = withOneClient(context);
    const job = await (await import('./commands/last-job.js')).resolveLast(shared, path);
    await action(shared, job, [job, ...rest]);
  } finally {
    release();
  }
}

/** This must precede the start of other processes, which would stay in the login session. */
async function prepareForLogout(path: string, options: GlobalOptions, io: ProcessIo): Promise<void> {
  if (!shouldOutliveLogin(path, options, getIgnoredSignals(io.env).includes('SIGHUP'))) return;
  const warning = await io.outliveLogin?.();
  // The output of a host's node is quoted as the cause of a failed start. The next login starts that node again anyway.
  if (warning !== undefined && path !== 'serve-ssh') choosePresenter(options, io).warn(warning);
}

/** The commands that show or continue jobs. */
const jobCommands = /^(jobs|job|results|retry|logs|failures|files|cancel|top)( |$)/;

/** The commands and groups of commands that work on the files and processes of this machine. */
const homeCommands = /^(up|down|alloc|service|node replace|cluster (restart|backup|restore|rotate-keys all))( |$)/;

/** @throws UsageError if the command `path` would change the local cluster, although the user has named another one. */
function checkUrlApplies(path: string, { url }: GlobalOptions): void {
  if (url === undefined || !homeCommands.test(path)) return;
  throw new UsageError(`das ${path} works on a home, not on a URL`, {
    field: '--url',
    hint: 'run it without --url, on the machine of that cluster',
  });
}

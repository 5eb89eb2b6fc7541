import { jobStateSchema } from '@das/contracts';
import { type Command, Option } from 'commander';
import { yesOption } from '../commands/confirm-loss.js';
import type { Bind } from '../context.js';
import { changesHelp } from '../core/changes.js';
import { suggest } from './command-tree.js';
import { outputHelp, quietHelp, rawCellsHelp, unorderedHelp, withItemsHelp } from './job-options.js';
import { addSetAsideCommands } from './set-aside-commands.js';

const states = jobStateSchema.options;
const folderHelp =
  'folder for the files; {#} is replaced by the number of the item, from 1. Existing files with the same content are skipped';
const overwriteHelp = 'replace files in --output-dir that have other content';

/** Defines the commands that show or change existing jobs. */
export function addJobCommands(program: Command, bound: Bind): void {
  program
    .command('jobs')
    .description('list jobs, newest first')
    .addOption(suggest(new Option('--state <state>', `one of ${states.join(', ')} (default: any)`), states))
    .option('--owner <user>', 'list the jobs of this user; needs the scope operate (default: your own jobs)')
    .addOption(
      new Option('--all', 'list the jobs of all users, with their owners; needs the scope operate').conflicts('owner'),
    )
    .option('--tenant <name>', 'list only the jobs of this tenant')
    .option('--last <n>', 'maximum number of jobs, 1 to 1000', '20')
    .action(bound(async () => (await import('../commands/jobs.js')).printJobs));
  program
    .command('results <id>')
    .summary('print the result of a job, after its end')
    .description(
      'Wait for a job and print its result. After --detach, also write the --output and --output-dir of das run.',
    )
    .option('--partial', 'print {"item":…,"value":…} for each item that is done, even if the job failed or still runs')
    .option(
      '-f, --follow',
      'print results as they arrive; they are provisional until the job succeeds (exit code 1 if it fails, 130 if it is cancelled)',
    )
    .option('--unordered', unorderedHelp)
    .option('-o, --output <file>', outputHelp)
    .option('--with-items', withItemsHelp)
    .option('--raw-cells', rawCellsHelp)
    .option('--output-dir <dir>', folderHelp)
    .option('--overwrite', overwriteHelp)
    .option('--quiet', quietHelp)
    .action(bound(async () => (await import('../commands/results.js')).printResults));
  program
    .command('files <id>')
    .description('list the files that the script of a job wrote, or download them')
    .option('--output-dir <dir>', folderHelp)
    .option('--overwrite', overwriteHelp)
    .action(bound(async () => (await import('../commands/files.js')).fetchFiles));
  program
    .command('logs <id>')
    .description('print what the script of a job printed')
    .option('-f, --follow', 'continue until the job ends')
    .action(bound(async () => (await import('../commands/jobs.js')).printLogs));
  program
    .command('failures <id>')
    .description('show why items of a job failed; --json prints every failed item with its input')
    .action(bound(async () => (await import('../commands/failures.js')).printFailures));
  program
    .command('cancel <id>')
    .description('cancel a job')
    .action(bound(async () => (await import('../commands/jobs.js')).cancel));
  program
    .command('serve-files <id> <workspace>', { hidden: true })
    .description('serve the files of a job to its remote workers; das starts this command')
    .action(bound(async () => (await import('../commands/serve-files.js')).serveFiles));
  program
    .command('keep-manifests', { hidden: true })
    .description(
      'write the workspace manifests of a program, and serve its files; the Python client starts this command',
    )
    .action(bound(async () => (await import('../commands/keep-manifests.js')).keepManifests));
  addJobGroup(program, bound);
}

function addJobGroup(program: Command, bound: Bind): void {
  const load = () => import('../commands/jobs.js');
  const job = program
    .command('job')
    .description('show, change, pause or delete one job; the ID `last` means the newest of this folder');
  job
    .command('show <id>', { isDefault: true })
    .description('show a job; `das job ID` does the same')
    .option('--report', 'show how the job used its slots, and what would make the job faster')
    .action(bound(async () => (await load()).printJob));
  job
    .command('events <id>')
    .description('print the events of a job')
    .option('-f, --follow', 'continue until the job ends')
    .action(bound(async () => (await load()).printEvents));
  job
    .command('repeats <id>')
    .description('list the items of a job that may have run more than once')
    .action(bound(async () => (await import('../commands/repeats.js')).printRepeats));
  job
    .command('set <id> <name=value...>')
    .description('change options of a running job')
    .addHelpText('after', changesHelp)
    .action(bound(async () => (await load()).setOptions));
  job
    .command('pause <id>')
    .description('start no new work of a job; running work continues')
    .action(bound(async () => (await load()).pauseJob));
  job
    .command('resume <id>')
    .description('continue a paused job, with the workers that it had')
    .action(bound(async () => (await load()).resumeJob));
  job
    .command('delete <id>')
    .description('delete an ended job with its results and files')
    .option(...yesOption)
    .action(bound(async () => (await load()).deleteJob));
  addSetAsideCommands(job, bound);
}

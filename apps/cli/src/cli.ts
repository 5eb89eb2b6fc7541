import { softwareVersion } from '@das/contracts';
import { CommanderError } from 'commander';
import { changeNames } from './core/changes.js';
import type { FieldFlag } from './core/cli-errors.js';
import { toExitCode, exitCodes } from './errors.js';
import { buildProgram } from './program.js';
import { chooseForm } from './form.js';
import type { ProcessIo } from './process-io.js';
import { formatOverview, getPath } from './tree/command-tree.js';

/** Runs a command line. `args` does not contain the program name. Prints errors instead of throwing them. Resolves with the exit code. */
export async function runCli(args: readonly string[], io: ProcessIo): Promise<number> {
  let ownFields: readonly FieldFlag[] = [];
  let own = args;
  try {
    const program = buildProgram(io, softwareVersion, args[0]);
    if (args.length === 0) return await io.out(formatOverview(program)).then(() => exitCodes.succeeded);
    // Only `das run` and `das retry` need this module, which would delay every other command.
    if (args.includes('run') || args.includes('retry'))
      own = (await import('./input/run-line/first-word.js')).prepareArguments(program, args, io);
    await program
      .hook('preAction', (_, command) => {
        if (getPath(command) === 'job set') ownFields = changeNames;
      })
      .parseAsync(own, { from: 'user' });
    return exitCodes.succeeded;
  } catch (thrown) {
    // The parser also throws after `--help` and `--version`, with exit code 0.
    if (thrown instanceof CommanderError) return thrown.exitCode === 0 ? exitCodes.succeeded : exitCodes.usage;
    const json = own.find((word) => word === '--json' || word === '--') === '--json';
    chooseForm({ json }, io).reportError(thrown, ownFields);
    return toExitCode(thrown);
  }
}

import { readEnvironment } from '@das/platform/basics';
import { runCli } from './cli.js';
import { createProcessIo } from './process-io.js';

process.exitCode = await runCli(process.argv.slice(2), createProcessIo(readEnvironment()));

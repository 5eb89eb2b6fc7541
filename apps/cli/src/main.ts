import { readEnvironment } from '@das/platform/basics';
import { runCli } from './cli.js';
import { createProcessIo } from './process-io.js';
import { readArguments } from './read-arguments.js';

// If the command never finishes, the process must not report a success. The bundle is CommonJS, which has no top-level `await`.
process.exitCode = 1;
void runCli(readArguments(), createProcessIo(readEnvironment())).then((code) => (process.exitCode = code));

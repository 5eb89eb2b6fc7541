export { runCli } from './cli.js';
export { type ProcessIo, createProcessIo } from './process-io.js';

export { runCli } from './cli.js';
export { type ProcessIo, createProcessIo } from './process-io.js';
export { protectStandardStreams } from './standard-streams.js';

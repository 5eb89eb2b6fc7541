import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { afterFile } from '@das/testing/run';
import type { Ended } from './command-line.js';
import { explainByCommand } from './explain.js';
import { type TestCluster, dasProgram, until } from './harness.js';

/** Starts `das run` in `folder`, with a pipe as its standard input. It knows only the address of the given node. */
export function startPipedRun(running: TestCluster, folder: string, words: readonly string[], node = 1) {
  const env = {
    PATH: process.env['PATH'],
    HOME: running.userFolder,
    DAS_URL: running.node(node).url,
    DAS_TOKEN_FILE: running.cluster.tokenFile,
  };
  const child = spawn(process.execPath, [dasProgram, 'run', ...words], { cwd: folder, env });
  afterFile(() => child.kill('SIGKILL'));
  const printed = { stdout: '', stderr: '' };
  explainByCommand(['das', 'run', ...words], () => printed.stderr);
  child.stdout.on('data', (bytes: Buffer) => (printed.stdout += bytes.toString()));
  child.stderr.on('data', (bytes: Buffer) => (printed.stderr += bytes.toString()));
  child.stdin.on('error', () => undefined);
  const ended = once(child, 'close').then(([code]): Ended => ({ code: code as number, ...printed }));
  /** Writes to the pipe, and waits until the command has printed `expected`. */
  const send = async (input: string, stream: keyof typeof printed, expected: string): Promise<void> => {
    child.stdin.write(input);
    await until(expected, () => Promise.resolve(printed[stream].includes(expected)));
  };
  return { child, send, ended };
}

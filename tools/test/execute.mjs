import { spawn } from 'node:child_process';
import { root } from './needs.mjs';

/**
 * Runs a program in the root of the repository, and kills it after `options.timeout` (ms). Resolves with `problem`, which is undefined
 * after a success, and with the `output` if `options.stdio` captures it. `options.onStart` gets the ID of the process.
 */
export function execute(file, args, options) {
  const child = spawn(file, args, {
    cwd: root,
    stdio: ['ignore', 'inherit', 'inherit'],
    killSignal: 'SIGKILL',
    ...options,
  });
  options?.onStart?.(child.pid);
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream?.on('data', (text) => (output += text));
  return new Promise((resolve) => {
    child.once('error', (error) => resolve({ problem: error.message, output }));
    child.once('exit', () => child.killed && resolve({ problem: 'it did not end before its deadline', output }));
    child.once('close', (code, signal) =>
      resolve({ problem: code === 0 ? undefined : `it ended with ${code ?? signal}`, output }),
    );
  });
}

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';

/**
 * Starts a node without one service. `started` resolves with its `home`, `url` and `settingsFile`, or with undefined if the start has failed.
 * The node stops after `stop`, or when this process exits for any reason. `ended` resolves when its processes and files are gone.
 *
 * After Ctrl-C, Nx stops the process tree of a task from its leaves, and kills the rest after 5 s. That would stop NATS and Postgres before
 * the node, and could leave the home behind. So a shell starts the node in the background and exits, which removes it from that tree.
 */
export function startTemporaryNode(omitted) {
  const program = [process.execPath, join(import.meta.dirname, 'run-node.mjs'), omitted];
  // Node.js closes the standard input of the shell when the shell exits, so the program gets its input from another pipe.
  const shell = spawn('/bin/sh', ['-c', '"$@" <&3 3<&- &', 'sh', ...program], {
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
  });
  shell.stderr.pipe(process.stderr);
  const ended = once(shell, 'close').then(() => undefined);
  const firstLine = once(createInterface(shell.stdout), 'line');
  const started = Promise.race([firstLine.then(([line]) => JSON.parse(line)), ended]);
  return { started, ended, stop: () => shell.stdio[3].destroy() };
}

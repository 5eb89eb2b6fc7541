// Runs on a host, in the private folder of its node. Connects the streams of sshd with the node, and starts the node if it does not run.
// The node outlives this process. A script without libraries starts faster than `das`.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { openSync, readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

/** The pause grows with the age of this process, because on a slow host the tries would take the processor from the node. */
const choosePauseMs = () => Math.min(Math.max(20, performance.now() / 20), 2_000);
const [mark] = process.argv.slice(2);
const say = (text) => process.stdout.write(`\n${mark} ${text}\n`);

const dial = () =>
  new Promise((resolve) => {
    const socket = connect('link', () => resolve(socket)).on('error', () => resolve(undefined));
  });

/** Returns the connection to the new node, or undefined if the node has failed. */
async function startNode() {
  const log = openSync('log', 'w');
  const program = fileURLToPath(new URL('../../../../dist/das.js', import.meta.url));
  const child = spawn(process.execPath, [program, 'serve-ssh'], { detached: true, stdio: ['ignore', log, log] });
  child.unref();
  for (;;) {
    const hasEnded = child.exitCode !== null || child.signalCode !== null;
    const socket = await dial();
    if (socket || hasEnded) return socket;
    await sleep(choosePauseMs());
  }
}

const socket = (await dial()) ?? (await startNode());
if (socket === undefined) {
  say(`error node ${readFileSync('log', 'utf8').trim().replaceAll('\n', '; ').slice(-500)}`);
} else {
  for (const stream of [socket, process.stdin]) stream.on('close', () => process.exit());
  process.stdin.pipe(socket);
  say(`linked ${process.cwd()}`);
  // The other side must have stopped reading lines before the first frame of HTTP/2 arrives.
  await once(process.stdin, 'data');
  socket.pipe(process.stdout);
}

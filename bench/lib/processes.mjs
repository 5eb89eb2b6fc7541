// Starts the processes of a measurement, and reads the CPU time.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { signal as sendSignal } from '../../tools/reliability/dist/processes.js';

/** Extra certificates slow down every start of Node.js. The other variables would send jobs to another cluster. */
const unwanted = ['NODE_EXTRA_CA_CERTS', 'DAS_URL', 'DAS_TOKEN', 'DAS_TOKEN_FILE'];
/** The environment of measured processes. */
export const measuredEnv = Object.fromEntries(Object.entries(process.env).filter(([name]) => !unwanted.includes(name)));

/** Linux reports CPU time in hundredths of a second. */
const tickMs = 10;

/**
 * Starts a program in its own process group. `signal` and `stop` end the group. `ended` rejects if the program fails.
 * @param {string[]} words
 * @param {{ cwd: string, signal: AbortSignal, env?: Record<string, string> }} place
 */
export function start([program, ...args], { cwd, signal, env = measuredEnv }) {
  signal.throwIfAborted();
  const child = spawn(program, args, { cwd, env, detached: true });
  const end = () => sendSignal(-(child.pid ?? 0), 'SIGTERM');
  signal.addEventListener('abort', end);
  const ended = Promise.all([once(child, 'close'), text(child.stderr)])
    .finally(() => signal.removeEventListener('abort', end))
    .then(([[code], errors]) => {
      signal.throwIfAborted();
      if (code !== 0) throw new Error(`${[program, ...args].join(' ')} failed (${code}):\n${errors}`);
    });
  const settled = ended.catch(() => undefined);
  return {
    child,
    ended,
    async stop() {
      if (child.exitCode === null && child.signalCode === null && !signal.aborted) end();
      await settled;
    },
  };
}

/** Runs a program without input, and resolves with its output. Rejects if it fails. */
export async function run(words, place) {
  const { child, ended } = start(words, place);
  child.stdin.end();
  const [output] = await Promise.all([text(child.stdout), ended]);
  return output;
}

/** Returns the CPU time of a process and its descendants (ms), including those that have ended. Returns 0 if the process has ended. */
export function readTreeCpuMs(pid) {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    const times = stat.slice(stat.lastIndexOf(')')).split(' ').slice(12, 16);
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean);
    return [...times.map((ticks) => Number(ticks) * tickMs), ...children.map(readTreeCpuMs)].reduce((a, b) => a + b);
  } catch {
    return 0;
  }
}

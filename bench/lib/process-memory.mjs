// Measures the memory of this process's descendants.
import { readFileSync } from 'node:fs';
import { listDescendants } from '../../tools/reliability/dist/processes.js';

const sampleMs = 200;

const readProcessFile = (pid, name) => {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'utf8');
  } catch {
    // The process has exited.
    return '';
  }
};

/**
 * Records the highest memory (resident set, MiB) of each kind of process until `stop` is called. `nameOf` returns the kind of a process.
 * @param {(pid: number, command: string) => string} nameOf
 */
export function watchMemory(nameOf) {
  /** @type {Map<string, number>} */
  const peaks = new Map();
  const sample = () => {
    const [, ...descendants] = listDescendants(process.pid);
    for (const { pid, command } of descendants) {
      const kB = Number(/^VmHWM:\s*(\d+)/m.exec(readProcessFile(pid, 'status'))?.[1] ?? 0);
      const name = nameOf(pid, command);
      peaks.set(name, Math.max(peaks.get(name) ?? 0, Math.round(kB / 1024)));
    }
  };
  const timer = setInterval(sample, sampleMs);
  return {
    stop() {
      clearInterval(timer);
      return Object.fromEntries([...peaks].sort(([, a], [, b]) => b - a));
    },
  };
}

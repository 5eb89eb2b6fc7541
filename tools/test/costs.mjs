// Measures CPU time, and keeps the table of the seconds that each end-to-end suite takes.
import { existsSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const ticksPerSecond = 100;
const tableFile = join(import.meta.dirname, 'costs.json');

/** Returns the parent of a process, and the ticks that it and its ended children have used. See proc_pid_stat(5). */
function readProcess(pid) {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    return [{ pid, parent: fields[1], ticks: fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0) }];
  } catch {
    // The process has just exited.
    return [];
  }
}

/** Returns the CPU seconds of this process and its descendants. Daemons that have left the tree do not count. Returns 0 without /proc. */
function readCpuSeconds() {
  const all = (existsSync('/proc') ? readdirSync('/proc') : [])
    .filter((name) => /^\d+$/.test(name))
    .flatMap(readProcess);
  const tree = all.filter(({ pid }) => pid === String(process.pid));
  for (const { pid } of tree) tree.push(...all.filter(({ parent }) => parent === pid));
  return tree.reduce((sum, { ticks }) => sum + ticks, 0) / ticksPerSecond;
}

/** Starts a measurement. The returned function returns the CPU and wall seconds since then. */
export function startMeter() {
  const [cpu, wall] = [readCpuSeconds(), performance.now()];
  return () => ({ cpu: Math.max(readCpuSeconds() - cpu, 0), wall: (performance.now() - wall) / 1000 });
}

/** Returns the table: `{ cpu, wall }` in seconds and the number of the slice, by the name of the suite. */
export const readCosts = () => JSON.parse(readFileSync(tableFile, 'utf8'));

/** Writes the table with one line for each suite, which merges well. */
export function writeCosts(costs) {
  const format = (entry) => JSON.stringify(entry, undefined, 1).replaceAll(/\s+/g, ' ');
  const lines = Object.entries(costs).map(([name, entry]) => `  "${name}": ${format(entry)}`);
  writeFileSync(tableFile, `{\n${lines.join(',\n')}\n}\n`);
}

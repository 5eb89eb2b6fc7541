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

/** Starts a measurement. The returned function tells the CPU and wall seconds since then. */
export function startMeter() {
  const [cpu, wall] = [readCpuSeconds(), performance.now()];
  return () => ({ cpu: Math.max(readCpuSeconds() - cpu, 0), wall: (performance.now() - wall) / 1000 });
}

/** Returns the table: `{ cpu, wall }` in seconds, by the name of the suite. */
export const readCosts = () => JSON.parse(readFileSync(tableFile, 'utf8'));

/** Enters the results that passed completely into the table, and removes the suites that no longer exist. */
export function writeCosts(suites, results) {
  const complete = results.filter(({ failures, skips }) => failures.length + skips.length === 0);
  const costs = { ...readCosts(), ...Object.fromEntries(complete.map((result) => [result.name, result])) };
  const lines = suites
    .filter(({ name, project }) => project === 'e2e' && name in costs)
    .map(
      ({ name }) => `  "${name}": { "cpu": ${Math.round(costs[name].cpu)}, "wall": ${Math.round(costs[name].wall)} }`,
    );
  writeFileSync(tableFile, `{\n${lines.join(',\n')}\n}\n`);
}

import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestCluster, until } from '../support/harness.js';
import type { Count } from './gate.js';

/** The program of a node that counts. */
export const nodeProbe = join(__dirname, 'node-probe.mjs');

/** The name under which the node counts the bytes of its API in both directions. These include items and objects. */
export const apiBytes = 'bytes of HTTP';

/** The calls of a node by name, and the time in which it has made them. */
interface Calls {
  readonly seconds: number;
  readonly counts: Readonly<Record<string, number>>;
}

/** The most calls of one name that a job needs besides its parts. */
const callsPerJobMax = 30;
/** The most calls of one name that timers cause in a second. */
const callsPerSecondMax = 6;
/** The most calls of one kind that come from timers with long periods, if these all fire during a measurement. */
const slowCallsMax = 10;

async function readCalls({ cluster, home }: TestCluster): Promise<Calls> {
  const file = join(home, 'counts.json');
  await rm(file, { force: true });
  process.kill(cluster.getNode('node-1').pid, 'SIGUSR2');
  return JSON.parse(
    await until('the node writes its counts', () => readFile(file, 'utf8').catch(() => false)),
  ) as Calls;
}

/** Returns the calls of the first node during `work`. */
export async function countCalls(running: TestCluster, work: () => Promise<unknown>): Promise<Calls> {
  const before = await readCalls(running);
  await work();
  const after = await readCalls(running);
  const counts = Object.entries(after.counts).map(([name, count]) => [name, count - (before.counts[name] ?? 0)]);
  return { seconds: after.seconds - before.seconds, counts: Object.fromEntries(counts) as Calls['counts'] };
}

/** Returns the calls for each of `parts` parts. A slow machine widens the ranges, so it can hide a new call but never invent one. */
export function divideByParts({ seconds, counts }: Calls, parts: number): Record<string, Count> {
  const divide = (count: number): Count => ({
    value: Math.round(count / parts),
    min: (count - callsPerJobMax - callsPerSecondMax * seconds) / parts,
    max: (count + callsPerJobMax) / parts,
  });
  const entries = Object.entries(counts).filter(([name]) => name !== 'timer call' && name !== apiBytes);
  return Object.fromEntries(entries.map(([name, count]) => [name, divide(count)]));
}

/** Returns the calls of each kind in a second. Late timers only lower them, so there is no upper end. */
export function divideBySeconds({ seconds, counts }: Calls): Record<string, Count> {
  const divide = (kind: string): Count => {
    const count = Object.entries(counts).reduce((sum, [name, one]) => sum + (name.startsWith(kind) ? one : 0), 0);
    // Each timer can fire at both ends of the time.
    return { value: Math.ceil(count / seconds), min: (count - slowCallsMax) / (seconds + 2), max: Infinity };
  };
  return Object.fromEntries(['announcement', 'request', 'statement', 'timer call'].map((kind) => [kind, divide(kind)]));
}

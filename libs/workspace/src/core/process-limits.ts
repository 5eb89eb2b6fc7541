import type { ProcessLimits } from '@das/contracts';

/** The limits that `ulimit` sets, by their labels in /proc/PID/limits. */
const names: Readonly<Record<string, string>> = {
  'cpu time': 'CPU',
  'file size': 'FSIZE',
  'data size': 'DATA',
  'stack size': 'STACK',
  'core file size': 'CORE',
  processes: 'NPROC',
  'open files': 'NOFILE',
  'locked memory': 'MEMLOCK',
  'address space': 'AS',
};

/** Parses the text of /proc/PID/limits (proc(5)). */
export function parseProcessLimits(text: string): ProcessLimits {
  const toValue = (word = ''): number | null => (word === 'unlimited' ? null : Number(word));
  const rows = [...text.matchAll(/^Max ([a-z]+(?: [a-z]+)*) {2,}(\w+) +(\w+)/gm)];
  return Object.fromEntries(
    rows.flatMap(([, label = '', soft, hard]) => {
      const name = names[label];
      return name === undefined ? [] : [[name, [toValue(soft), toValue(hard)]]];
    }),
  );
}

/** Node.js raises this soft limit to the hard one when it starts, so the value of a client says nothing about the needs of its user. */
const raisedByNode = 'NOFILE';

/**
 * Returns the limits that a node can give to a worker, because no process may raise a hard limit. `lowered` names those whose soft value
 * is lower than the submitter's.
 */
export function fitProcessLimits(
  wanted: ProcessLimits,
  ofNode: ProcessLimits,
): { readonly limits: ProcessLimits; readonly lowered: readonly string[] } {
  const fit = (name: string, value: number | null): number | null => {
    const most = ofNode[name]?.[1] ?? null;
    return most === null ? value : Math.min(value ?? most, most);
  };
  // The submitter of a copy could name other limits, such as RTPRIO, which a node of root would raise.
  const entries = Object.entries(wanted).filter(([name]) => Object.values(names).includes(name));
  return {
    limits: Object.fromEntries(entries.map(([name, [soft, hard]]) => [name, [fit(name, soft), fit(name, hard)]])),
    lowered: entries.flatMap(([name, [soft]]) => (name !== raisedByNode && fit(name, soft) !== soft ? name : [])),
  };
}

/** Returns limits in which neither value of `name` exceeds `most`. */
export function lowerProcessLimit(limits: ProcessLimits, name: string, most: number): ProcessLimits {
  const [soft, hard] = limits[name] ?? [];
  return { ...limits, [name]: [Math.min(soft ?? most, most), Math.min(hard ?? most, most)] };
}

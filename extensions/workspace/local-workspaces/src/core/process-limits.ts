import type { ProcessLimits } from '@das/contracts';

/** The limits that `ulimit` sets, by their labels in /proc/PID/limits. The limit of file locks is missing, because it marks a worker. */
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
  'resident set': 'RSS',
  'pending signals': 'SIGPENDING',
  'msgqueue size': 'MSGQUEUE',
  'nice priority': 'NICE',
  'realtime priority': 'RTPRIO',
  'realtime timeout': 'RTTIME',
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

/**
 * Machines, and also the logins and services of one machine, differ in these limits. So a node with this value does not count as limited.
 * 4,096 is the number of processes of each worker, and 8 MiB are the default of Linux.
 */
const ampleOnSameMachine = { NOFILE: 65_535, NPROC: 4_096, SIGPENDING: 4_096, MEMLOCK: 8 * 1024 * 1024 };
const ampleLimits = {
  sameMachine: ampleOnSameMachine,
  anyMachine: { ...ampleOnSameMachine, CORE: 0, RSS: 0, SIGPENDING: 0, MSGQUEUE: 0, NICE: 0, RTPRIO: 0, RTTIME: 0 },
};

/** Returns the limits that an item could reach only on the node. The hard values count, because an item can raise the soft ones. */
export function listLowerLimits(
  wanted: ProcessLimits,
  ofNode: ProcessLimits,
  place: keyof typeof ampleLimits = 'anyMachine',
): string[] {
  const ample: Readonly<Record<string, number>> = ampleLimits[place];
  return Object.entries(wanted)
    .filter(([name, [, hard]]) => (ofNode[name]?.[1] ?? Infinity) < Math.min(hard ?? Infinity, ample[name] ?? Infinity))
    .map(([name]) => `RLIMIT_${name}`);
}

/** Returns the limits that a node can give to a worker, because no process may raise a hard limit. */
export function fitProcessLimits(wanted: ProcessLimits, ofNode: ProcessLimits): ProcessLimits {
  const fit = (name: string, value: number | null): number | null => {
    const most = ofNode[name]?.[1] ?? null;
    return most === null ? value : Math.min(value ?? most, most);
  };
  // The submitter of a remote part could name other limits, such as OFILE, which a node of root would raise.
  const entries = Object.entries(wanted).filter(([name]) => Object.values(names).includes(name));
  return Object.fromEntries(entries.map(([name, [soft, hard]]) => [name, [fit(name, soft), fit(name, hard)]]));
}

/** Returns limits in which neither value of `name` exceeds `most`. */
export function lowerProcessLimit(limits: ProcessLimits, name: string, most: number): ProcessLimits {
  const [soft, hard] = limits[name] ?? [];
  return { ...limits, [name]: [Math.min(soft ?? most, most), Math.min(hard ?? most, most)] };
}

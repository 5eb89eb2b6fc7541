// Observes the traffic and the processes of the second machine, and slows its link down or cuts it.
import { readdirSync, readlinkSync } from 'node:fs';
import type { Namespace } from '../support/namespace.js';
import { listDescendants, readLines } from '../support/processes.js';
import type { TwoMachines } from '../support/two-machines.js';

/** Bytes that the second machine has received and sent. */
export type Traffic = Readonly<Record<'received' | 'sent', number>>;

export function readTraffic({ second }: TwoMachines): Traffic {
  const [{ stats64 }] = JSON.parse(second.run('ip', '-json', '-stats', 'link', 'show', 'eth0')) as [
    { stats64: Record<'rx' | 'tx', { bytes: number }> },
  ];
  return { received: stats64.rx.bytes, sent: stats64.tx.bytes };
}

/** Limits both directions to 1 MB/s until the result is disposed. So a transfer cannot end before the test has caused its fault. */
export function throttle({ first, second }: TwoMachines): Disposable {
  const change = (verb: string, ...words: string[]): void => {
    for (const space of [first, second]) space.run('tc', 'qdisc', verb, 'dev', 'eth0', 'root', ...words);
  };
  change('add', 'tbf', 'rate', '8mbit', 'burst', '128kb', 'latency', '200ms');
  return { [Symbol.dispose]: () => change('del') };
}

/** Lets no packet pass until the result is disposed. Neither machine closes its connections. */
export function cutLink({ second }: TwoMachines): Disposable {
  const set = (state: string): void => void second.run('ip', 'link', 'set', 'eth0', state);
  set('down');
  return { [Symbol.dispose]: () => set('up') };
}

/** Returns the processes of a machine, including descendants that have left its network namespace. */
export function listProcesses(space: Namespace): number[] {
  return listDescendants(...space.listProcesses());
}

/** Returns whether a process has /dev/fuse open, as a FUSE server has. */
export function servesMount(pid: number): boolean {
  try {
    return readdirSync(`/proc/${pid}/fd`).some((fd) => readlinkSync(`/proc/${pid}/fd/${fd}`).endsWith('/fuse'));
  } catch {
    return false;
  }
}

const listFuseDevices = (pid: number): string[] =>
  readLines(`/proc/${pid}/mountinfo`).flatMap((line) => (/ - fuse[. ]/.test(line) ? (line.split(' ')[2] ?? []) : []));

/** Returns the init and the FUSE server of each software mount on the second machine. These mounts outlive their jobs. */
export function listSoftwareProcesses({ second }: TwoMachines): number[] {
  return listProcesses(second).flatMap((pid) => {
    const [status, mounts] = ['status', 'mountinfo'].map((name) => readLines(`/proc/${pid}/${name}`).join('\n'));
    const isInit =
      /^NSpid:.*\s1$/m.test(status!) && mounts!.includes('-software/root ') && !mounts!.includes('-mount/root');
    return isInit ? [pid, Number(/^PPid:\s+(\d+)/m.exec(status!)![1])] : [];
  });
}

/** Returns the processes of the second machine that serve a FUSE file system or have one mounted. A mount cannot outlive the last of them. */
export function listFuseProcesses({ second }: TwoMachines): number[] {
  const foreign = new Set(listFuseDevices(process.pid));
  return listProcesses(second).filter(
    (pid) => servesMount(pid) || listFuseDevices(pid).some((device) => !foreign.has(device)),
  );
}

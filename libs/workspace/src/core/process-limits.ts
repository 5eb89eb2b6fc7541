import type { ProcessLimits } from './proof.js';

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

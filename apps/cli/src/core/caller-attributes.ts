/** In the order of their numbers in ioprio_set(2). */
const ioClasses = ['none', 'realtime', 'best-effort', 'idle'];
const ioClassShift = 13;
const signalsMax = 64;

/** Returns the numbers of the signals in a hexadecimal mask of /proc/PID/status. An invalid text has none. */
export function parseSignalMask(text = ''): number[] {
  const mask = /^[0-9a-f]{1,32}$/i.test(text) ? BigInt(`0x${text}`) : 0n;
  const signals = Array.from({ length: signalsMax }, (_, index) => index + 1);
  return signals.filter((signal) => ((mask >> BigInt(signal - 1)) & 1n) === 1n);
}

/** Parses the lines of `ulimit -v`, `ulimit -Sn` and `ionice`, which the launcher `das` passes. A missing value is undefined. */
export function parseCallerAttributes(text = ''): Record<'openFiles' | 'ioPriority', number | undefined> {
  const [, files = '', io = ''] = text.split('\n');
  const [, name = '', level = '0'] = /^([a-z-]+)(?:: prio ([0-7]))?$/.exec(io) ?? [];
  const ioClass = ioClasses.indexOf(name);
  // Some kernels report a level for the class `none`, but none accepts one.
  const ioPriority = ioClass === 0 ? 0 : (ioClass << ioClassShift) | Number(level);
  return {
    openFiles: /^\d{1,10}$/.test(files) ? Number(files) : undefined,
    ioPriority: ioClass < 0 ? undefined : ioPriority,
  };
}

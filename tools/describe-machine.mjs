import { cpus, totalmem } from 'node:os';

/** Describes the machine on which the measurement runs. */
export const describeMachine = () => ({
  cores: cpus().length,
  model: cpus()[0]?.model ?? 'unknown',
  memoryGiB: Math.round(totalmem() / 2 ** 30),
  node: process.version,
  date: new Date().toISOString(),
});

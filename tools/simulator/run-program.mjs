import { execFile } from 'node:child_process';
import { join } from 'node:path';

/** Runs tools/simulate.mjs. Resolves with its output and its exit code. */
export function simulate(...args) {
  const options = { maxBuffer: 256 * 1024 * 1024 };
  return new Promise((resolve) => {
    execFile(
      process.execPath,
      [join(import.meta.dirname, '../simulate.mjs'), ...args],
      options,
      (error, stdout, stderr) => resolve({ code: error ? (error.code ?? error.signal) : 0, output: stdout + stderr }),
    );
  });
}

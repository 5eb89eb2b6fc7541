import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { dasProgram } from './harness.js';

/** Writes a command `das` into a subfolder of `folder`, and returns a PATH with which the clients find it. */
export function addDasToPath(folder: string): string {
  const bin = join(folder, '.bin');
  mkdirSync(bin, { recursive: true });
  writeFileSync(join(bin, 'das'), `#!/bin/sh\nexec "${process.execPath}" "${dasProgram}" "$@"\n`, { mode: 0o700 });
  return `${bin}:${process.env['PATH']}`;
}

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterFile } from './run.js';

/** Creates an empty temporary folder. It is removed after the last test of the current file. */
export function createTestFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'das-test-'));
  afterFile(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

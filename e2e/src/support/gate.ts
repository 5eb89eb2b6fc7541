import { chmodSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { script, until } from './harness.js';
import type { Rest } from './rest.js';

/** The setting with which nodes let jobs read a gate. A cluster on loopback that starts its own NATS does not need it. */
export const allowGates = { DAS_ALLOW_READ: tmpdir() };

/**
 * Holds the items of a job until the test opens it. So a job cannot end before the test has caused its fault, however slow the test is.
 * Declare it with `using`: the items of a failed test then do not occupy the slots that the next test needs.
 */
export class Gate implements Disposable {
  /** The folder that a job must request with `--read`. */
  readonly folder = createTestFolder();
  /** The gate is closed while this file exists. */
  readonly file = join(this.folder, 'closed');
  /** A Python statement that waits until the gate is open. It needs `import os, time`. */
  readonly wait = `while os.path.exists(${JSON.stringify(this.file)}): time.sleep(0.05)`;
  /** The fields that a submission needs. Speculative attempts are off, because they would hide that a lost part is not assigned again. */
  readonly options = { read: [this.folder], speculativeAttempts: false };

  constructor() {
    // Scripts run as other users.
    chmodSync(this.folder, 0o755);
    this.close();
  }

  /** Returns the `code` and the options of a job that doubles its items. Items from the number `first` on wait for the gate. */
  createJob(first = 0) {
    const text = `import os, time\ndef map(item):\n    if item >= ${first}:\n        ${this.wait}\n    return item * 2\n`;
    return { code: script(text), ...this.options };
  }

  close(): void {
    writeFileSync(this.file, '');
  }

  open(): void {
    rmSync(this.file, { force: true });
  }

  [Symbol.dispose](): void {
    this.open();
  }
}

/**
 * Waits until `node` (default: any node) holds a part that begins at the item `first` or later. Resolves with the IDs of these parts.
 * If the items from `first` on wait for a gate, the node cannot commit these parts before the gate is open.
 */
export function waitForHeldParts(rest: Rest, job: string, node?: string, first = 0): Promise<string[]> {
  return until(`${node ?? 'a node'} holds a part`, async () => {
    const live = (await rest.liveParts(job, node)).map(({ part }) => part);
    const held = live.filter((part) => Number(/^map:(\d+)-/.exec(part)?.[1]) >= first);
    return held.length > 0 && held;
  });
}

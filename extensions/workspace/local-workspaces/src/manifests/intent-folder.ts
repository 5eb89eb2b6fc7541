import { constants } from 'node:fs';
import { mkdir, readFile, readdir, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { flushFolder } from '@das/atomic-fs';
import { ignoreMissing, shareRuns } from '@das/kernel';
import {
  type InputFile,
  type Intent,
  type IntentHead,
  formatIntent,
  parseIntent,
  settledLine,
} from '../core/intents.js';

export type StoredIntent = Intent & { readonly path: string };

/** The intents of one job, in the private folder of its manifest (ADR 26). All methods throw file system errors. */
export class IntentFolder {
  // Hundreds of parts can begin at once, so they share the steps that concern the whole folder.
  readonly #flush = shareRuns(() => flushFolder(this.path));
  readonly #create = shareRuns(async () => {
    const created = await mkdir(this.path, { recursive: true, mode: 0o700 });
    if (created !== undefined) await flushFolder(dirname(this.path));
  });

  constructor(readonly path: string) {}

  /** Returns the path of the new intent, which survives a power cut. */
  async add(id: string, head: IntentHead, inputs: readonly InputFile[]): Promise<string> {
    const path = join(this.path, `${head.from}-${head.to}.${id}`);
    await this.#create();
    await writeFile(path, formatIntent(head, inputs), { mode: 0o600, flag: 'wx', flush: true });
    await this.#flush();
    return path;
  }

  /** Records that the attempt of an intent has no interrupted item. */
  static async settle(path: string): Promise<void> {
    await writeFile(path, settledLine, { flag: constants.O_WRONLY | constants.O_APPEND });
  }

  /** Returns the intents that contain one of these items. */
  async readAll({ from, to } = { from: 0, to: Infinity }): Promise<StoredIntent[]> {
    const intents: StoredIntent[] = [];
    for (const name of (await readdir(this.path).catch(ignoreMissing)) ?? []) {
      const [first = 0, end = 0] = name.split(/[-.]/).map(Number);
      if (end <= from || first >= to) continue;
      const path = join(this.path, name);
      const intent = parseIntent((await readFile(path, 'utf8').catch(ignoreMissing)) ?? '');
      if (intent !== undefined) intents.push({ ...intent, path });
    }
    return intents;
  }

  async remove(): Promise<void> {
    await rm(this.path, { recursive: true, force: true });
  }
}

import { execFileSync, spawnSync } from 'node:child_process';
import { type Assignment, type JobSpec, partIdSchema } from '@das/contracts';
import type { Commit } from '@das/executor-core';
import type { CommandRenderer, Submitter } from '@das/file-service';
import type { TransferOptions, WorkspaceManifest } from '@das/local-workspaces';
import { removeFolder } from '@das/sandbox';
import { createTestFolder } from '@das/testing/folder';
import { afterFile } from '@das/testing/run';
import type { PooledWorker } from '@das/workers';
import { createRenderer, fillPaths } from '@das/workers/command';
import { getTransferRoot } from '../remote/transfer/transfer-folder.js';
import { TransferPart } from '../remote/transfer/transfer-part.js';
import { createJob, createMachines } from './machines.js';

export interface TransferJob
  extends Partial<TransferOptions>, Partial<Pick<WorkspaceManifest, 'variables'>>, Pick<Submitter, 'ask'> {
  /** A line of bash that prepares the project. It has `a.txt` and `b.txt` already. */
  readonly setup?: string;
  /** `final` if the job has no local node. @default 'trial' */
  readonly use?: Assignment['remoteUse'];
}

const succeeded = {
  request: { done: [{ from: 0, to: 1 }], failures: [], unfinished: [] },
  keepsOutput: true,
} as unknown as Commit;
const values = {};
/** An item with several values is an array. */
type Item = string | readonly string[];
/** Prints all entries with their content. Only old times count, because new ones differ between two runs. */
const printTree = String.raw`(find . -printf '%p %y %m %l\n' ! -newermt 2020-01-01 -printf '%p %T@\n'; find . -type f -exec md5sum {} +) | sort`;

function createCommandRenderer(text: string): CommandRenderer {
  const { render, hasPlaceholder } = createRenderer({ run: 'shell', text, values });
  const toItem = (json: string, number = 1, slot = 2) => ({
    values: [JSON.parse(json) as Item].flat(),
    run: { '#': `${number}`, '%': `${slot}` },
  });
  return {
    listValues: (json) => toItem(json).values,
    hasPlaceholder: () => hasPlaceholder,
    formatCommand: (...item) => render(toItem(...item)),
    fillPaths: (template, json, number) => fillPaths(template, { values }, toItem(json, number)),
  };
}

/** Creates a project with the real file service, and a host with one worker, which is played by bash. */
export async function createTransferHost(
  shellText: string,
  { setup = '', variables = {}, use = 'trial', ask, ...options }: TransferJob = {},
) {
  const renderer = createCommandRenderer(shellText);
  // Unless a test asks for the project, the host gets only what the job names.
  const transfer = { when: 'withoutMount', inputs: [], outputs: [], ...options } as const;
  const machines = await createMachines({ shellText, variables, transfer }, renderer, {
    showHint: () => undefined,
    ask,
  });
  const job = createJob(machines);
  const place = { folder: createTestFolder() };
  // As for a real worker: the copy of a folder that the person cannot list has the same mode.
  afterFile(() => removeFolder(place.folder));
  const gone = new Promise((resolve) => afterFile(() => resolve(undefined)));
  const worker = { place, gone, alive: true, process: { signal: () => undefined }, readLimitHits: async () => ({}) };
  const copy = getTransferRoot(place.folder) + machines.folder;
  const shell = (line: string): string =>
    execFileSync('bash', ['--norc', '-ec', line], { cwd: machines.folder }).toString('latin1');
  const loop = (items: readonly Item[], cwd = machines.folder) => {
    const lines = items.map((item, at) => `(${renderer.formatCommand(JSON.stringify(item), at + 1)})`);
    return spawnSync('bash', ['--norc', '-c', lines.join('\n')], {
      cwd,
      env: { ...process.env, ...variables },
      encoding: 'latin1',
    });
  };
  let parts = 0;

  /** Runs the items, and returns their output. The part is not complete yet. */
  async function start(items: readonly Item[]) {
    const id = partIdSchema.parse(`map:${(parts += 1)}-99`);
    const range = { from: 0, to: items.length };
    const assignment = { job: 'j', generation: 1, part: id, attempt: 1, ...range, remoteUse: use } as Assignment;
    const part = new TransferPart({
      spec: { input: {}, options: {} } as JobSpec,
      assignment,
      job,
      signal: new AbortController().signal,
    });
    await part.readSettings();
    await part.announce();
    await part.begin(worker as unknown as PooledWorker, toTexts(items));
    const { stdout, stderr } = loop(items, copy);
    part.watchStderr(stderr);
    return {
      part,
      complete: () => part.complete(succeeded, worker as unknown as PooledWorker, async () => []).then(() => stdout),
    };
  }

  shell(setup);
  const run = async (...items: Item[]): Promise<string> => (await start(items)).complete();
  return { machines, job, worker, copy, shell, loop, start, run, readTree: () => shell(printTree) };
}

async function* toTexts(items: readonly Item[]): AsyncGenerator<string> {
  for (const item of items) yield JSON.stringify(item);
}

import { accessSync, chmodSync, constants, mkdirSync, readdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { tryOr } from '@das/kernel';
import { readEnvironment } from '@das/platform/basics';
import { Differences } from './differences.js';
import { guardListings } from './files.js';
import { type CheckVariable, type WithheldVariables, explainWithheld, guardVariables } from './variables.js';

/** What a worker lacks of its caller. The client writes it into the script of the pool. */
export interface WorkerGaps extends WithheldVariables {
  /** Set in a sandbox. `leftOut` has patterns for the modules of the project that were not sent. */
  readonly sandbox?: { readonly hasFiles: boolean; readonly leftOut: readonly string[] };
}

export interface Guards {
  readonly differences: Differences;
  /** Undefined if no variable is withheld. */
  readonly checkVariable: CheckVariable | undefined;
}

/** Must be called before the user's code is loaded. In a sandbox, `folder` stands for the working directory of the caller. */
export function guardWorker({ withheld = [], probed = [], sandbox }: WorkerGaps, folder: string): Guards {
  const differences = new Differences();
  // A node can give its own variables to all jobs.
  const present = readEnvironment();
  const names = new Set(withheld.filter((name) => present[name] === undefined));
  const checkVariable: CheckVariable = (name) => {
    if (names.has(name)) throw differences.create(explainWithheld(name));
  };
  if (names.size > 0) guardVariables(names, probed, checkVariable);
  if (sandbox !== undefined) {
    enterReadOnlyFolder(sandbox.hasFiles ? folder : undefined);
    for (const one of sandbox.leftOut.length === 0 ? [] : new Set([folder, process.cwd()]))
      guardListings(one, sandbox.leftOut, (message) => differences.create(message));
  }
  return { differences, checkVariable: names.size > 0 ? checkVariable : undefined };
}

/** A file in a writable working directory would vanish with the worker, although its item has succeeded. */
function enterReadOnlyFolder(codeFolder: string | undefined): void {
  if (codeFolder !== undefined && !isWritable(codeFolder)) return process.chdir(codeFolder);
  // Without namespaces, the worker can be the owner of the node's code cache.
  const links = '.das-folder';
  mkdirSync(links);
  for (const name of codeFolder === undefined ? [] : readdirSync(codeFolder))
    symlinkSync(join(codeFolder!, name), join(links, name));
  chmodSync(links, 0o500);
  process.chdir(links);
}

const isWritable = (folder: string): boolean => tryOr(() => accessSync(folder, constants.W_OK) === undefined, false);

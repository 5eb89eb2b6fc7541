import { mkdir, readFile, readdir, rm, rmdir } from 'node:fs/promises';
import { join } from 'node:path';
import { ignoreMissing } from '@das/kernel';
import { replaceFile } from '@das/platform/basics';
import { z } from 'zod';
import { getAllocatorFolders } from './allocator-host.js';
import type { Ledger } from './core/allocations.js';

/* Each file has one writer: commands write the allocators, and the supervisor writes their ledgers. */

const allocatorSchema = z.object({
  id: z.string(),
  max: z.int(),
  backlog: z.int(),
  nodes: z.int(),
  resumedAt: z.number(),
  minutes: z.int(),
  setup: z.string(),
  folder: z.string().describe('in which `setup` runs'),
  joinArguments: z.array(z.string()),
  sbatchArguments: z.array(z.string()),
  env: z.record(z.string(), z.string()).describe('the variables with which `das alloc add` has found Slurm'),
});
/** The options of one `das alloc add`. */
export type Allocator = z.infer<typeof allocatorSchema>;

/** `env` outlives the allocator. `problem` says why the supervisor cannot follow its allocations now. */
export type SavedLedger = Ledger & Pick<Allocator, 'id' | 'env'> & { readonly problem?: string | undefined };

async function readAll(folder: string): Promise<unknown[]> {
  const names = (await readdir(folder).catch(ignoreMissing)) ?? [];
  const read = (name: string) => readFile(join(folder, name), 'utf8').catch(ignoreMissing);
  const texts = await Promise.all(names.filter((name) => name.endsWith('.json')).map(read));
  return texts.filter((text) => text !== undefined).map((text) => JSON.parse(text) as unknown);
}

/** Writes a file, or deletes it if `value` is undefined. The last file takes its folder with it. */
async function save(folder: string, id: string, value: object | undefined): Promise<void> {
  const file = join(folder, `${id}.json`);
  if (value === undefined) return rm(file, { force: true }).then(() => rmdir(folder).catch(() => undefined));
  await mkdir(folder, { recursive: true, mode: 0o700 });
  await replaceFile(file, `${JSON.stringify(value, undefined, 2)}\n`);
}

export const readAllocators = async (home: string): Promise<Allocator[]> =>
  z.array(allocatorSchema).parse(await readAll(getAllocatorFolders(home).allocators));

export const saveAllocator = (home: string, id: string, allocator: Allocator | undefined): Promise<void> =>
  save(getAllocatorFolders(home).allocators, id, allocator);

export const readLedgers = (home: string): Promise<SavedLedger[]> =>
  readAll(getAllocatorFolders(home).ledgers) as Promise<SavedLedger[]>;

export const saveLedger = (home: string, id: string, ledger: SavedLedger | undefined): Promise<void> =>
  save(getAllocatorFolders(home).ledgers, id, ledger);

/** Saves why no node arrives. The executors of the home pass the text to the leader. */
export function saveDelay(home: string, text: string | undefined): Promise<void> {
  const file = join(home, 'allocation-delay');
  return text === undefined ? rm(file, { force: true }) : replaceFile(file, text);
}

/** Returns the file with the output of an allocation. */
export const getAllocationLog = (home: string, job: string): string => join(home, 'log', `slurm-${job}.log`);

export const toJobName = (allocator: string): string => `das-${allocator}`;

/** Returns the arguments of `sbatch` for an allocation. Its invitation is used up, so Slurm must not start it again. */
export const listSbatchArguments = (
  home: string,
  { id, nodes, minutes, folder, sbatchArguments }: Allocator,
): string[] => [
  ...['--parsable', '--no-requeue', `--job-name=${toJobName(id)}`, `--nodes=${nodes}`, `--time=${minutes}`],
  `--output=${getAllocationLog(home.replaceAll('%', '%%'), '%j')}`,
  `--chdir=${folder}`,
  ...sbatchArguments,
];

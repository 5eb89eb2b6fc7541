import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ignoreMissing, tryOr } from '@das/kernel';
import { StartError, createId, replaceFile } from '@das/platform/basics';
import { z } from 'zod';
import { getSshFolder } from '../control-socket.js';
import { enrolmentSchema } from '../link.js';

const recordSchema = z.object({
  name: z
    .string()
    .regex(/^[\w-]+$/)
    .describe('of the node'),
  login: z.string(),
  cwd: z.string().describe('for paths in the options of ssh'),
  folder: z.string().describe('DAS_SSH_FOLDER'),
  setup: z.string().describe('DAS_SSH_SETUP'),
  saved: z.object({ slots: z.int().optional() }).optional().describe('present if the host serves all jobs'),
  slots: z.int().optional().describe('of the last start of its node'),
  refusal: z
    .object({ cause: z.string(), hint: z.string().optional() })
    .optional()
    .describe('until a command names the host'),
  hasFiles: z.boolean().optional().describe('whether a login has succeeded'),
  enrolment: enrolmentSchema.optional().describe('the last one that was admitted'),
});
/** A host that a command has named. The record remains until `das node remove`, because the host keeps files. */
export type HostRecord = z.infer<typeof recordSchema>;

const fileSchema = z.object({
  cluster: z
    .string()
    .regex(/^[\w-]+$/)
    .describe('separates the nodes of several clusters on one host'),
  hosts: z.array(recordSchema),
});
export type HostRecords = z.infer<typeof fileSchema>;

const getFile = (home: string): string => join(getSshFolder(home), 'hosts.json');

/** Reads the hosts of a home. @throws StartError if the file is damaged. */
export async function readHostRecords(home: string): Promise<HostRecords> {
  const text = await readFile(getFile(home), 'utf8').catch(ignoreMissing);
  if (text === undefined) return { cluster: createId().slice(0, 12), hosts: [] };
  const records = tryOr(() => fileSchema.parse(JSON.parse(text)), undefined);
  if (records) return records;
  throw new StartError(`${getFile(home)} is damaged`, { hint: 'correct it; or delete it, which forgets all hosts' });
}

/** Replaces the file atomically. @throws Error of the file system. */
export const writeHostRecords = (home: string, records: HostRecords): Promise<void> =>
  replaceFile(getFile(home), `${JSON.stringify(records, undefined, 2)}\n`);

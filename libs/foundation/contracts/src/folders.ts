import { z } from 'zod';
import { defineNodeOperation } from './operation.js';
import { annotationsSchema } from './values/annotations.js';

/** Each folder is a mount in the sandbox of each worker. */
const foldersMax = 32;
/** Leaves room for several paths in one error message. */
const pathCharsMax = 500;

/** A folder or file of the nodes. The path is absolute and without `..`, so that it does not depend on the working directory. */
export const nodePathSchema = z
  .string()
  .max(pathCharsMax)
  .regex(/^(\/(?!\.{1,2}(\/|$))[^/\p{Cc}]+)+$/u, 'expected an absolute path below /, like /srv/data');
export const nodePathsSchema = z.array(nodePathSchema).min(1).max(foldersMax);

const folderRequestSchema = z.object({
  read: nodePathsSchema.optional(),
  write: nodePathsSchema.optional(),
});
/** The options of a job that request folders. */
export type FolderRequest = z.infer<typeof folderRequestSchema>;

const folderRefusalSchema = z.object({
  field: z.enum(['read', 'write']),
  message: z.string(),
  hint: z.string(),
  annotations: annotationsSchema,
});
/** The reason why a node does not show a folder to a job. */
export type FolderRefusal = z.infer<typeof folderRefusalSchema>;

/** Returns whether a node would show the folders to a job. Changes nothing. */
export const checkFolders = defineNodeOperation(
  'execution',
  'check-folders',
  folderRequestSchema,
  z.object({ refusal: folderRefusalSchema.optional().describe('omitted if the node permits all folders') }),
  { to: 'worker' },
);

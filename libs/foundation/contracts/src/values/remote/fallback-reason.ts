import { z } from 'zod';

/** The reason why a node cannot continue a job remotely. */
export const fallbackReasonSchema = z.object({
  kind: z.enum([
    /** An item reads, lists or examines a path that stays on the machine of the submitter. */
    'read',
    /** An item writes outside the work folders. */
    'write',
    /** The file is no longer what the node has seen. `detail` is `written` if the part has changed it too, or `unsent` if it has never got it. */
    'changed',
    /**
     * An item locks a file that it does not name. `detail` is `open` if it rewrites a file that another process has open, or `journal` if
     * it would separate a database from its journal.
     */
    'shared',
    /** A temporary file outlives its part. */
    'leftover',
    /** A change that cannot be returned exactly. `detail` completes "an item …", for example "creates a link". */
    'unsupported',
    /** The submitter does not trust the cluster, so every request gets this refusal. */
    'untrusted',
    /** The disk of the submitter is full, or has failed. `detail` is the name of the error. */
    'submitterDisk',
    'nodeDisk',
    /** The others concern a transfer folder (ADR 30). The word in `path` would mean something else on the host. */
    'elsewhere',
    /** The inputs do not fit. `detail` is their size. */
    'oversized',
    /** An item changes a file that neither a placeholder nor `--return` names. */
    'unnamed',
    'removed',
    /** An item has printed the line in `detail` about a missing file. */
    'missing',
    /** The private entry in `path` would be missing from the project, and the submitter has not said that items can do without it. */
    'undecided',
  ]),
  path: z.string().max(4_096).optional(),
  detail: z.string().max(200).optional(),
});
export type FallbackReason = z.infer<typeof fallbackReasonSchema>;

import { commandSchema, digestSchema, hostProgramsSchema, languageSchema, placementSchema } from '@das/contracts';
import { z } from 'zod';
import type { LocalJobRecord, WorkspaceManifest } from '../core/manifest.js';

const path = z.string().startsWith('/');
const inode = z.object({ device: z.string(), inode: z.string() });
const limit = z.number().min(0).nullable();
const { run, words, once, stdin, values } = commandSchema.shape;

/** Parsing a manifest with this schema removes its key and its variables. */
export const localJobRecordSchema = z.object({
  cluster: z.string(),
  database: z.string().optional(),
  user: z.string().optional(),
  job: z.string().optional(),
  folder: path,
  codeFolder: path.optional(),
  code: z.object({
    language: languageSchema,
    filename: z.string(),
    digest: z.string(),
    command: z.object({ run, words, once, stdin, values }).optional(),
  }),
  codeAt: z.number().optional(),
  modules: z.record(path, z.string()).optional(),
  params: z.record(z.string(), z.unknown()),
  shellText: z.string().optional(),
  series: z
    .object({
      key: digestSchema,
      number: z.int().optional(),
      log: path.optional(),
      isFirst: z.boolean().optional(),
      continuesLog: z.boolean().optional(),
      others: z.array(z.object({ key: digestSchema, number: z.int() })).optional(),
    })
    .optional(),
  isDetached: z.boolean().optional(),
  ending: z
    .object({
      at: z.number(),
      isComplete: z.boolean(),
      log: z.object({ bytes: z.int(), head: z.string(), lacksLines: z.boolean().optional() }).optional(),
    })
    .optional(),
  grants: z.object({
    include: z.array(path),
    variables: z.array(z.string()),
    hasOnlyNamedVariables: z.boolean().optional(),
    omitted: z.array(z.string()).readonly().optional(),
    kept: z.array(z.string()).readonly().optional(),
  }),
  transfer: z
    .object({
      when: hostProgramsSchema.shape.when,
      inputs: z.array(z.string()),
      outputs: z.array(z.string()),
      keepsInputs: z.literal(true).optional(),
    })
    .optional(),
  environment: z
    .object({
      digests: z.record(z.string(), z.string()),
      plainData: z.array(z.string()).readonly(),
      umask: z.int(),
      interpreter: path.optional(),
      folderInode: z.string(),
    })
    .optional()
    // An incomplete one counts as missing, and `readEnvironment` then refuses the record.
    .catch(undefined),
}) satisfies z.ZodType<LocalJobRecord>;

export const manifestSchema = localJobRecordSchema.extend({
  key: z.string(),
  place: z.object({
    boot: z.string(),
    host: z.string(),
    arch: z.string(),
    root: inode,
    usr: inode,
    folder: inode,
    mounts: z.object({ namespace: z.string(), digest: z.string() }),
  }),
  interpreter: path.optional(),
  interpreterFlags: z.array(z.string()).optional(),
  programs: z.array(z.string()).optional(),
  modulePath: z.array(z.string()).optional(),
  variables: z.record(z.string(), z.string()),
  timeZone: z.string().optional(),
  umask: z.int().min(0).max(0o777),
  limits: z.record(z.string(), z.tuple([limit, limit])),
  attributes: z
    .object({
      nice: z.int().min(-20).max(19),
      policy: z.tuple([z.int32(), z.int32()]),
      cpus: z.array(z.uint32()),
      groups: z.array(z.uint32()),
      fixed: z.record(z.string(), z.string()),
      ioPriority: z.int32().optional(),
      openFiles: z.int().min(0).optional(),
      ignoredSignals: z.array(z.int32()).optional(),
    })
    .optional(),
}) satisfies z.ZodType<WorkspaceManifest>;

/** Recognizes a manifest from before 0.3.0 that lacks facts about its machine. */
export const olderManifestSchema = z.object({ key: z.string(), place: z.object({ mounts: z.undefined().optional() }) });

/** The facts that decide whether the job of a program may leave this machine (ADR 29). */
const programFactsSchema = z.object({
  /** The process of the program, on whose terminal `das` may ask a question. */
  pid: z.int().optional(),
  /** The option `placement`. The cluster reports a wrong one. */
  placement: placementSchema.optional().catch(undefined),
  /** The option `hosts`. */
  hosts: z.record(z.string(), z.number().nullable()).optional(),
});
export type ProgramFacts = z.infer<typeof programFactsSchema>;

/**
 * The requests of a program to `das keep-manifests`. `end` keeps the local record of a manifest, and `remove` keeps nothing. After `detach`, a
 * background process is the client of the job.
 */
export const manifestRequestSchema = z.discriminatedUnion('action', [
  z.object({
    action: z.literal('create'),
    /** By default, a job gets the mask and the limits that `das keep-manifests` has inherited. */
    fields: manifestSchema.omit({ key: true, place: true, attributes: true }).partial({ umask: true, limits: true }),
    isSession: z.boolean(),
    program: programFactsSchema.default({}),
    /** For a retry: the job that it continues, and whether it keeps results of that job. */
    continues: z.object({ job: z.string(), workspace: digestSchema, hasResults: z.boolean() }).optional(),
    /** The time at which the program has loaded its client (ms since 1970). */
    startedAt: z.number().optional(),
  }),
  z.object({
    action: z.literal('grant'),
    key: z.string(),
    /** Arguments of calls. */
    texts: z.array(z.string()).default([]),
    /** Items, each as JSON. */
    items: z.array(z.string()).default([]),
  }),
  z.object({ action: z.literal('bind'), key: z.string(), job: z.string() }),
  z.object({ action: z.enum(['end', 'remove', 'detach']), key: z.string() }),
]);
export type ManifestRequest = z.infer<typeof manifestRequestSchema>;

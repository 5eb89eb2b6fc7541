import { z } from 'zod';
import { jobAttemptSchema } from './store/attempt.js';
import { digestSchema, storageKeySchema } from './values/ids.js';
import { limits } from './values/limits.js';
import { fallbackReasonSchema } from './values/remote/fallback-reason.js';

/*
 * The entry point `@das/contracts/file-protocol`: the requests of a node that runs a job remotely to the file service of the submitter
 * (ADR 27). Neither side trusts the other, so both parse every message with these schemas.
 */

/** A file travels, and is cached, in extents of this size (bytes). */
export const fileExtentBytes = 256 * 1024;
/** A request or a reply contains at most this much content (bytes). */
export const fileMessageBytes = 4 * fileExtentBytes;
/** A request or a reply names at most this number of paths. */
export const fileMessagePaths = 256;
/** A path has at most this length. */
export const filePathCharsMax = 4_096;

/** A part that changes files has at most this many bytes of results, because they pass through the memory of its node. */
export const recordedBytesMax = 64 * 1024 * 1024;

/** The file in the home with the paths that a person permits for all jobs. */
export const includeFile = '.config/das/include';

const bytes = z.int().min(0);
const resultBytes = bytes.max(recordedBytesMax);
/** The exact state of the files after a replay that could not be completed. */
const replayFailure = z.string().max(limits.messageChars).optional();
/** The frame of a message limits the size. */
const content = z.custom<Uint8Array>((value) => ArrayBuffer.isView(value));
const several = <T extends z.ZodType>(schema: T) => z.array(schema).max(fileMessagePaths);
const timeNs = z.string().regex(/^-?\d{1,19}$/);
const errorName = z.string().regex(/^E[A-Z\d]{2,16}$/);

/** A byte that is not UTF-8 is a lone surrogate, as in Python (PEP 383). */
const name = z
  .string()
  .max(255)
  .regex(/^(?!\.\.?$)[^/\0]+$/, 'expected the name of a file');
/** The kernel of the node follows links itself, so a path has none before its last name. */
const path = z
  .string()
  .max(filePathCharsMax)
  .regex(/^(\/|(\/(?!\.\.?(\/|$))[^/\0]+)+)$/, 'expected an absolute path without . and ..');

/**
 * The rights of a node for a path.
 * - `hidden`: nothing.
 * - `private`: `stat` and `readlink`.
 * - `software`: also read. The answers hold for the whole job, and the content stays in the cache of the node.
 * - `readable`: also read. The answers hold for one part.
 * - `work`: read and write. The answers hold for one part, and the changes return.
 * - `state`: read and write. The answers hold for one part, which falls back if a change remains at its end.
 * - `cache`: read and write. Programs rebuild the content, so nothing returns.
 */
export const zoneSchema = z.enum(['hidden', 'private', 'software', 'readable', 'work', 'state', 'cache']);
export type Zone = z.infer<typeof zoneSchema>;

export const fileEntrySchema = z.object({
  kind: z.enum(['file', 'folder', 'link', 'other']),
  bytes,
  mode: z.int().min(0).max(0o7777).describe('the bits of the owner are the effective rights of the submitter'),
  modifiedNs: timeNs,
  accessedNs: timeNs,
  changedNs: timeNs,
  blocks: bytes.describe('the used space, in units of 512 bytes'),
  device: z.number().min(0),
  group: z.int().min(0),
  isForeign: z.literal(true).optional().describe('another user owns the entry'),
  hasForeignGroup: z.literal(true).optional().describe('the group is not the primary one of the submitter'),
  links: z.int().min(0),
  target: z.string().max(4_096).optional().describe('for a link'),
  version: digestSchema.describe('changes with the file; no other user can guess it'),
});
export type FileEntry = z.infer<typeof fileEntrySchema>;

/** Has either `entry` or `error`. A hidden path has neither. For a missing path, `zone` says what an item may create there. */
export const pathFactsSchema = z.object({
  zone: zoneSchema,
  entry: fileEntrySchema.optional(),
  error: errorName.optional(),
  /** For a private path: the place with credentials that contains it. No option opens a `hidden` one. */
  secret: z.object({ path, detail: z.enum(['credential', 'hidden']) }).optional(),
});
export type PathFacts = z.infer<typeof pathFactsSchema>;

const mode = z.int().min(0).max(0o777);

/** An extended attribute. It has no value if that is too long, or stays with the submitter. */
export const fileAttributeSchema = z.object({
  name: z
    .string()
    .max(255)
    .regex(/^(user\.[^\0]+|system\.posix_acl_(access|default))$/),
  value: z.base64().max(4_096).optional(),
});
export type FileAttribute = z.infer<typeof fileAttributeSchema>;

/** The mode and the times that an entry has afterwards. */
const set = z.object({
  mode: z.int().min(0).max(0o3777).optional(),
  modifiedNs: timeNs.optional(),
  accessedNs: timeNs.optional(),
});
/** `dataBytes` is the size of all pieces of the change. */
const written = { path, set, dataBytes: bytes };

/** One entry in the log of a part (ADR 28). A path means what it means after the earlier entries. */
export const fileChangeSchema = z.discriminatedUnion('kind', [
  /** A condition for the state before the log. Without `seen`, the name must be free. */
  z.object({
    kind: z.literal('expect'),
    path,
    seen: z.union([digestSchema, z.literal('folder')]).optional(),
    keepsOld: z
      .literal(true)
      .optional()
      .describe('no process may have the file open, and the service saves this version (ADR 30)'),
    yields: z
      .object({ old: fileEntrySchema.pick({ bytes: true, modifiedNs: true }).optional() })
      .optional()
      .describe('the log replaces the file without reading it, and cannot run again; so a later content may stay'),
  }),
  /** An existing folder is used as it is. */
  z.object({ kind: z.literal('folder'), path, mode }),
  z.object({ kind: z.literal('rename'), path, from: path }),
  z.object({ kind: z.literal('remove'), path, isFolder: z.boolean() }),
  /** The next three replace a file or a link that has the name. */
  z.object({ kind: z.literal('create'), ...written, bytes, attributes: z.array(fileAttributeSchema).max(32) }),
  z.object({ kind: z.literal('symlink'), path, set, target: z.string().regex(/^[^\0]{1,4095}$/) }),
  /** A further name of the file that the change with the index `file` creates. */
  z.object({ kind: z.literal('link'), path, file: z.int().min(0) }),
  /** Truncates a file to `keptBytes`, writes the pieces into it, and extends it to `bytes`. */
  z.object({ kind: z.literal('write'), ...written, keptBytes: bytes, bytes }),
  /** With `newMode`, the file is created if it is missing. `header`, in Latin-1, is a first line that may be meant only for a new file. */
  z.object({ kind: z.literal('append'), ...written, newMode: mode.optional(), header: z.string().max(256).optional() }),
  z.object({ kind: z.literal('attributes'), path, set }),
]);
export type FileChange = z.infer<typeof fileChangeSchema>;

/** The hints for a program name at most this number of paths, and of extents for each. */
export const hintLimits = { paths: 4_096, extents: 1_024 } as const;
const extentIndexes = z.array(z.int().min(0)).max(hintLimits.extents);

/** A part asks ahead for the attributes of at most this number of folders. */
const guessedFoldersMax = 8;

/**
 * One step of the return of a part. The results come first, then all changes, and then all pieces. A piece names its change by the index in
 * the log, and the pieces of a change ascend. `step` counts from 0, so a repeated one has no effect, and a new service notices that it lacks
 * the earlier ones.
 */
const returned = {
  step: z.int().min(0),
  /** The next bytes of the results, which only nodes interpret. */
  content: content.optional(),
  changes: several(fileChangeSchema),
  pieces: several(z.object({ change: z.int().min(0), offset: bytes, content })),
};

/** A transfer folder has at most this number of inputs. */
export const transferInputsMax = 50_000;
/** A request `inputs` has at most this number of items, and its reply at most that number of inputs. */
export const transferRequestItems = 4_096;
export const transferPageInputs = 512;

/** An entry that a transfer folder gets before a part. */
export const transferInputSchema = z.object({
  path,
  entry: fileEntrySchema,
  mayChange: z.literal(true).optional().describe('`--return` or a word with a placeholder names the file'),
});
export type TransferInput = z.infer<typeof transferInputSchema>;

const partItems = {
  from: z.int().min(0).describe('the number of the first item, from 0'),
  items: z.array(z.string()).max(transferRequestItems).describe('JSON texts'),
  areFiles: z.boolean(),
};

export const fileRequestSchema = z.discriminatedUnion('ask', [
  z.object({ ask: z.literal('describe'), arch: z.string().max(32) }),
  /** Precedes each part (ADR 28). The last three fields are guesses, which the reply may omit. */
  z.object({
    ask: z.literal('begin'),
    changing: several(path).describe(
      'software that items change in place; its folders become `readable` for all nodes',
    ),
    committed: several(jobAttemptSchema).describe('the attempts whose records are no longer needed'),
    paths: several(path).describe('as for `stat`'),
    inputs: several(path).describe('the `paths` whose content is wanted, if it is small'),
    folders: z.array(path).max(guessedFoldersMax).describe('as for `attributes`'),
  }),
  /** Returns what the items name, for a host without a mount (ADR 30). The paths ascend, and begin after `after`. */
  z.object({ ask: z.literal('inputs'), ...partItems, after: path.optional() }),
  /** Returns those of the `paths` that a transfer option names as an input of the items, and that `--return` does not name (ADR 30). */
  z.object({ ask: z.literal('sentInputs'), ...partItems, paths: several(path) }),
  /**
   * Returns the changes of the project that a host gets besides these inputs (ADR 30). The fields come from the previous reply. While the
   * submitter is asked about private files, the reply is `done` with `isPending`.
   */
  z.object({ ask: z.literal('project'), feed: z.string().max(64).optional(), revision: z.int().min(0) }),
  /** An item has reported a missing file with this line. The service tells the submitter what has not travelled. The reply is `done`. */
  z.object({ ask: z.literal('missing'), error: z.string().max(limits.messageChars) }),
  z.object({ ask: z.literal('stat'), paths: several(path) }),
  /** Returns the names of a folder in pages, beginning at the index `from` of the names, which have their real order. */
  z.object({ ask: z.literal('list'), path, from: z.int().min(0) }),
  /** Returns all names of a folder of software. Their facts come along if there are at most `factsMax` names. */
  z.object({
    ask: z.literal('names'),
    path,
    factsMax: z
      .int()
      .min(0)
      .max(fileMessagePaths * 2),
  }),
  /** Guesses the libraries of a program, and the extents that the loader will read. */
  z.object({ ask: z.literal('hints'), path }),
  /** Together, the extents have at most {@link fileMessageBytes}. */
  z.object({
    ask: z.literal('read'),
    extents: several(z.object({ path, version: digestSchema, extent: z.int().min(0) })),
    mayCompress: z.boolean().optional(),
  }),
  z.object({ ask: z.literal('attributes'), path }),
  /** Writes a page of an upload into the storage of the submitter (ADR 16). After `refused`, the node sends it to the store. */
  z.object({
    ask: z.literal('page'),
    key: storageKeySchema,
    page: bytes.lt(limits.objectBytesMax / limits.pageBytesMax),
    content,
  }),
  /** An item has needed this access. If the rules refuse it, the service gives the submitter a hint or a question. The reply is `done`. */
  z.object({
    ask: z.literal('explain'),
    kind: z.enum(['read', 'write']),
    path,
    revision: z.int().min(0).optional().describe('that of the part; omitted if the part could not begin'),
  }),
  z.object({ ask: z.literal('stage'), ...returned }),
  /** The last step. Records the results, and makes the changes of all steps visible. Repeating it has no effect. */
  z.object({ ask: z.literal('end'), ...returned }),
  /** Fences the earlier attempts of the part, and returns a page of the results that one of them has recorded. */
  z.object({ ask: z.literal('recover'), offset: resultBytes }),
]);
export type FileRequest = z.infer<typeof fileRequestSchema>;

/** A folder with more names has no reply to `names`. */
export const folderNamesMax = 16_384;

/** Each folder of software that workers share costs a mount in each of them. */
export const sharedFoldersMax = 32;

const limit = z.number().min(0).nullable();

/** All that a remote worker needs besides the files. */
export const remoteSettingsSchema = z.object({
  folder: path,
  home: path,
  codeFolder: path.optional(),
  interpreter: z.string().max(4_096).optional(),
  interpreterFlags: z.array(z.string().max(4_096)).max(1_000).optional(),
  codeAt: z.number().optional(),
  modulePath: z.array(z.string().max(4_096)).max(1_000).optional(),
  uid: z.int().min(0),
  gid: z.int().min(0),
  umask: mode,
  timeZone: z.string().max(4_096).optional(),
  limits: z.record(z.string().max(16), z.tuple([limit, limit])),
  /** The folders of software that the workers of a node may share (ADR 27). Some can be missing. */
  sharedFolders: z.array(path).max(sharedFoldersMax),
  /** The texts that replace /etc/passwd and /etc/group. */
  accounts: z.object({ passwd: z.string().max(8_192), group: z.string().max(8_192) }),
  variables: z.record(z.string(), z.string()),
  /** The names of the variables whose values are masked in logs. */
  secrets: z.array(z.string()),
  /** Is equal for the jobs that run one program in one folder. No other user can guess it. */
  profile: digestSchema,
  /** Set if the submitter lets hosts use their own programs. */
  transfer: z
    .object({
      hostVariables: z.array(z.string()).describe('such a host takes them from its login'),
      movedVariables: z.array(z.string()).describe('the host variables that otherwise lead to a folder of the worker'),
      requiredVariables: z.array(z.string()).describe('the other host variables that the command names'),
      project: path.optional().describe('omitted if the job has none'),
      sendsProject: z.boolean().optional().describe('each part needs the reply to `project`'),
      savesOldVersions: z
        .literal(true)
        .describe('the service obeys `keepsOld`; without this, a node refuses its settings'),
      movesHome: z.boolean().describe('`--include` names a path that programs find through HOME'),
      keepsInputs: z.literal(true).optional().describe('all hosts discard removals, and the changes of `sentInputs`'),
    })
    .optional(),
});
export type RemoteSettings = z.infer<typeof remoteSettingsSchema>;

/** The submitter is asked about a path, or has allowed it since the part began. The node returns the part without a refusal (ADR 29). */
const isPending = z.literal(true).optional();

export const fileReplySchema = z.discriminatedUnion('answer', [
  z.object({ answer: z.literal('describe'), settings: remoteSettingsSchema }),
  /** With `missing`, a name that the list lacks does not exist, and has this zone unless `hasOwnZone` applies to it. */
  z.object({
    answer: z.literal('names'),
    names: z.array(name).max(folderNamesMax),
    facts: z
      .array(pathFactsSchema)
      .max(fileMessagePaths * 2)
      .optional(),
    missing: z.enum(['software', 'cache']).optional(),
  }),
  z.object({
    answer: z.literal('hints'),
    paths: z.array(z.object({ path, facts: pathFactsSchema, extents: extentIndexes })).max(hintLimits.paths),
  }),
  z.object({
    answer: z.literal('begin'),
    revision: z.int().min(0).describe('after a change, the node must forget the answers that hold for the whole job'),
    now: z.number().min(0).max(9e12).describe('ms since 1970, clock of the submitter'),
    isPending,
    mustRecover: z.boolean().describe('the part can have run before, so `recover` must precede its items'),
    facts: several(pathFactsSchema),
    extents: several(z.object({ path, content })),
    plainFolders: z.array(path).max(guessedFoldersMax).describe('the `folders` that have no attributes'),
  }),
  z.object({
    answer: z.literal('inputs'),
    inputs: z.array(transferInputSchema).max(transferPageInputs),
    hasMore: z.boolean(),
  }),
  /** A path without an entry no longer travels. With another `feed` than that of the request, the changes begin with an empty project. */
  z.object({
    answer: z.literal('project'),
    feed: z.string().max(64),
    revision: z.int().min(0),
    changes: z.array(z.object({ path, entry: fileEntrySchema.optional() })).max(transferPageInputs),
    hasMore: z.boolean(),
  }),
  z.object({ answer: z.literal('sentInputs'), paths: several(path) }),
  z.object({ answer: z.literal('stat'), facts: several(pathFactsSchema) }),
  z.object({
    answer: z.literal('list'),
    names: several(z.object({ name, facts: pathFactsSchema })),
    next: z.int().min(1).optional(),
    error: errorName.optional(),
  }),
  /** An extent has a refusal of its own, because the node also asks for extents that no item has read yet. */
  z.object({
    answer: z.literal('read'),
    extents: several(
      z.object({
        content: content.optional(),
        isCompressed: z.literal(true).optional().describe('with Brotli'),
        error: errorName.optional(),
        refusal: fallbackReasonSchema.optional(),
      }),
    ),
  }),
  z.object({ answer: z.literal('attributes'), attributes: z.array(fileAttributeSchema).max(1_024) }),
  /** The reply to `stage` and `end`. For `recover`, it means that the part has no record. */
  z.object({ answer: z.literal('done'), failure: replayFailure, isPending }),
  z.object({ answer: z.literal('recover'), content, resultBytes, failure: replayFailure }),
  /** Another attempt has taken the part over. The changes are discarded. */
  z.object({ answer: z.literal('fenced') }),
  /** The attempt has ended, or belongs to another node. */
  z.object({ answer: z.literal('stale') }),
  /** The service has restarted and lacks earlier steps. The node begins again with step 0. */
  z.object({ answer: z.literal('restart') }),
  z.object({ answer: z.literal('refused'), refusal: fallbackReasonSchema }),
]);
export type FileReply = z.infer<typeof fileReplySchema>;

import type { CommandSpec, HostPrograms, JobSpec, Language, ProcessLimits, Variables } from '@das/contracts';
import { tryOr } from '@das/kernel';
import type { MachineFingerprint } from './machine-fingerprint.js';
import type { ProcessAttributes } from './process-attributes.js';

/** The code that a person has submitted. */
export interface ManifestCode {
  readonly language: Language;
  readonly filename: string;
  /** The digest under which the cluster stores the text or the bundle. */
  readonly digest: string;
  readonly command?: Pick<CommandSpec, 'run' | 'words' | 'once' | 'stdin' | 'values'> | undefined;
}

/** The size and the beginning of a job log. They show whether another program has written the file since. */
export interface LogStamp {
  readonly bytes: number;
  readonly head: string;
  /** A finished item has no line, because its output or the log could not be written. */
  readonly lacksLines?: boolean | undefined;
}

/** The place of a job in its series (ADR 26). */
export interface SeriesPosition {
  readonly key: string;
  /** Added with the ID of the job. */
  readonly number?: number | undefined;
  /** The path of `--joblog`. */
  readonly log?: string | undefined;
  /** The job has begun its log, so earlier jobs decide nothing. */
  readonly isFirst?: boolean | undefined;
  /** The job has kept the lines of its log, so the lines that earlier jobs have lost are still wanted. */
  readonly continuesLog?: boolean | undefined;
  /** Its places among the jobs with the same text, and for a resubmission in the series of its new command. */
  readonly others?: readonly { readonly key: string; readonly number: number }[] | undefined;
}

/** What a continuation compares with its job. */
export interface Environment {
  /** A salted digest for each variable, or the empty text for an empty variable. */
  readonly digests: Readonly<Record<string, string>>;
  /** The variables such as `TEMP` that hold data, although a session can set them too. */
  readonly plainData: readonly string[];
  readonly umask: number;
  readonly interpreter?: string | undefined;
  readonly folderInode: string;
}

/** The facts that a client has seen at the end of a job. */
export interface Ending {
  /** Ms since 1970. */
  readonly at: number;
  /** Whether all items have succeeded. */
  readonly isComplete: boolean;
  readonly log?: LogStamp | undefined;
}

/** The data that may leave this machine besides the project and the software. All paths are absolute. */
interface Grants {
  /** The paths of `--include`, each with its ending `:rw` if it has one. The paths that items name are in the `GrantFolder`. */
  readonly include: readonly string[];
  /** The names of `--env`. */
  readonly variables: readonly string[];
  /** Set by the option `env` of a client: besides `variables`, the workers get only the basic ones. */
  readonly hasOnlyNamedVariables?: boolean | undefined;
  /** The variables that no item gets, by a decision of the person. */
  readonly omitted?: readonly string[] | undefined;
  /** The variables that the items get, and that may not leave this machine. With any of them, no other machine runs an item. */
  readonly kept?: readonly string[] | undefined;
}

/** `--host-programs`, and the transfer options of GNU parallel. The paths are as typed, and can have placeholders. */
export interface TransferOptions extends Pick<HostPrograms, 'when'> {
  /** `--transfer`, `--transfer-file` and `--basefile`. */
  readonly inputs: readonly string[];
  /** `--return`. */
  readonly outputs: readonly string[];
  /** The job has `-S` and `inputs`. As in GNU parallel, its hosts then delete no file, and change only the inputs that `outputs` names too. */
  readonly keepsInputs?: true | undefined;
}

/** What the client remembers of a job, also after its end. It contains no value of a variable, and no key. */
export interface LocalJobRecord {
  /** The identity of the cluster, from `GET /v1/job-defaults`. */
  readonly cluster: string;
  /** The identity of its database. A restored cluster has another one, and lacks the newer jobs. */
  readonly database?: string | undefined;
  /** The owner of the job in that cluster. Other users possibly cannot see the job. */
  readonly user?: string | undefined;
  /** Added when the cluster has accepted the job. */
  readonly job?: string | undefined;
  /** The working directory of the items. */
  readonly folder: string;
  /** The folder to which `code.filename` is relative. Omitted for shell text, for words and for a bundle. */
  readonly codeFolder?: string | undefined;
  readonly code: ManifestCode;
  /** The time at which `code` was last known to be current (ms since 1970). No worker starts with a module that has changed since. */
  readonly codeAt?: number | undefined;
  /** The SHA-256 of each module of the project that the script, or a script of the command, imports. The keys are absolute paths. */
  readonly modules?: Readonly<Record<string, string>> | undefined;
  /** The parameters as the person has given them, before the script declares their types and defaults. */
  readonly params: Readonly<Record<string, unknown>>;
  /** Omitted unless the code is shell text. */
  readonly shellText?: string | undefined;
  /** Omitted for `das exec` and for Python. */
  readonly series?: SeriesPosition | undefined;
  /** The job waits instead of ending if its client has exited. */
  readonly isDetached?: boolean | undefined;
  readonly ending?: Ending | undefined;
  readonly grants: Grants;
  /** Omitted unless hosts may use their own programs. */
  readonly transfer?: TransferOptions | undefined;
  /** Takes the place of the variables when the job ends. */
  readonly environment?: Environment | undefined;
}

/** A private file of the submitter. Only the submitter can have written it, so it proves to a node of the same user who wants the job. */
export interface WorkspaceManifest extends LocalJobRecord {
  readonly key: string;
  readonly place: MachineFingerprint;
  /** The programs that another host must have before it runs the command directly on shared files. */
  readonly programs?: readonly string[] | undefined;
  /** The program that runs a script. Omitted for a command. */
  readonly interpreter?: string | undefined;
  /** The options with which the interpreter starts, such as `-O`. */
  readonly interpreterFlags?: readonly string[] | undefined;
  /** Replaces `sys.path` of a Python worker. */
  readonly modulePath?: readonly string[] | undefined;
  /** The complete environment of the submitter. `selectJobVariables` returns the part that workers get. */
  readonly variables: Variables;
  /** The effective time zone, as a value of `TZ`. Omitted up to 0.4.0. */
  readonly timeZone?: string | undefined;
  readonly umask: number;
  readonly limits: ProcessLimits;
  /** Omitted on a machine without /proc. */
  readonly attributes?: ProcessAttributes | undefined;
}

/** The fields of a job that a workspace manifest covers. */
export type ManifestJob = Pick<
  JobSpec,
  'language' | 'filename' | 'code' | 'bundle' | 'command' | 'params' | 'exactParams'
> & {
  readonly job: string;
};

/** Returns what differs between a job and the local record of its submitter, or undefined if the submitter has asked for exactly this job. */
export function findRecordMismatch(
  localRecord: LocalJobRecord,
  job: ManifestJob,
): 'ID' | 'code' | 'parameters' | undefined {
  if ((localRecord.job ?? job.job) !== job.job) return 'ID';
  if (describeCode(localRecord.code) !== describeCode({ ...job, digest: job.code })) return 'code';
  // No digest covers the files of a command.
  if (job.command !== undefined && job.bundle !== undefined) return 'code';
  const forms = [job.params, ...(job.exactParams === undefined ? [] : [parseParams(job.exactParams)])];
  return forms.every((params) => params !== undefined && hasGivenParams(localRecord, params))
    ? undefined
    : 'parameters';
}

/** Returns a text that is equal for codes that run the same. A program runs from its own file, so its stored text does not count. */
function describeCode({ language, filename, digest, command }: ManifestCode): string {
  if (command === undefined) return JSON.stringify([language, filename, digest]);
  const { run, words, once = false, stdin, values } = command;
  const program = { shell: digest, file: filename, words: '' }[run];
  return JSON.stringify([language, run, program, words, once, stdin, values && listRules(values)]);
}

/** The order of the keys of an object can change on its way through the cluster. */
const listRules = ({ spellings = [], ...rest }: NonNullable<CommandSpec['values']>): unknown[] => [
  spellings.map(({ name, text }) => [name, text]),
  JSON.stringify(rest, Object.keys(rest).toSorted()),
];

function parseParams(text: string): LocalJobRecord['params'] | undefined {
  return tryOr(() => ({ ...(JSON.parse(text) as object) }), undefined);
}

/** The constant PARAMS of a script can add defaults and change the type of a value. A command has no such declaration. */
function hasGivenParams({ params: given, code }: LocalJobRecord, params: LocalJobRecord['params']): boolean {
  const names = Object.keys(code.command === undefined ? given : { ...given, ...params });
  return names.every((name) => isSameValue(given[name], params[name]));
}

function isSameValue(given: unknown, actual: unknown): boolean {
  if (toSortedJson(given) === toSortedJson(actual)) return true;
  const [text, value] = typeof given === 'string' ? [given, actual] : [actual, given];
  if (typeof text !== 'string') return false;
  return typeof value === 'number'
    ? text !== '' && Number(text) === value
    : typeof value === 'boolean' && text === `${value}`;
}

/** The database does not keep the order of keys. */
export const toSortedJson = (value: unknown): string =>
  JSON.stringify(value, (_, inner: unknown) =>
    typeof inner === 'object' && inner !== null && !Array.isArray(inner)
      ? Object.fromEntries(Object.entries(inner).sort(([one], [other]) => (one < other ? -1 : 1)))
      : inner,
  );

const dayMs = 86_400_000;
/** A client that was killed during its submission has never learned the ID of its job. */
const unnamedMs = dayMs;
/** The cluster of a job can disappear for ever, or get another identity. */
const unreachableMs = 90 * dayMs;

/** The cluster and the account that have a job. */
export type ClusterAccount = Pick<LocalJobRecord, 'cluster' | 'database' | 'user'>;

/** Returns whether a client can ask for the job of a local record. Another cluster, database or user would take the job for deleted. */
export const canAskFor = (
  localRecord: LocalJobRecord,
  client: ClusterAccount,
): localRecord is LocalJobRecord & { job: string } =>
  localRecord.job !== undefined &&
  localRecord.cluster === client.cluster &&
  localRecord.database === client.database &&
  (localRecord.user ?? client.user) === client.user;

/** Returns whether a file that no client has confirmed for `ageMs` is deleted. `localRecord` is undefined if the file is damaged. */
export const isAbandoned = (localRecord: LocalJobRecord | undefined, ageMs: number): boolean =>
  ageMs > (localRecord?.job === undefined ? unnamedMs : unreachableMs);

// A job with a workspace is a workspace job, and a job without one is a sandbox job (ADR 25). This file says what each mode accepts.
import {
  Fault,
  type FileItem,
  type JobSpec,
  type Submission,
  getMode,
  workspaceKeyHeader,
  defaultLanguage,
  hasTrait,
  type TokenScope,
  hasScope,
} from '@das/contracts';

/** A submission, with the workspace whose key the client has presented. */
export type ModalSubmission = Submission & Pick<JobSpec, 'workspace'>;
type ModalJob = Pick<JobSpec, 'job' | 'workspace'>;

interface Refusal {
  readonly field: string;
  readonly applies: (submission: Submission) => boolean;
  readonly message: string;
  readonly hint: string;
}

const refusedForWorkspace: readonly Refusal[] = [
  {
    field: 'resume',
    applies: ({ resume, reuse, series }) => resume === true && (series ?? reuse) === undefined,
    message: 'resume: only `das run` knows the earlier jobs of a workspace job',
    hint: 'use das run --resume, or a sandbox',
  },
  {
    field: 'env',
    applies: ({ env = {} }) => Object.keys(env).length > 0,
    message: 'env: the variables of a workspace job do not pass through the cluster',
    hint: 'set them in your shell, or use --sandbox',
  },
  {
    field: 'envFrom',
    applies: ({ envFrom }) => envFrom !== undefined,
    message: 'envFrom: a workspace job cannot take the variables of another job',
    hint: 'set them in your shell, or use --sandbox',
  },
  {
    field: 'venv',
    applies: ({ venv }) => venv !== undefined,
    message: '--set venv needs --sandbox',
    hint: 'without it, activate the environment: the job uses the python3 of your PATH',
  },
  {
    field: 'outputFiles',
    applies: ({ outputFiles }) => outputFiles === true,
    message: '--output-dir needs --sandbox. Without it, write the files where you want them, such as out/{/}',
    hint: 'remove --output-dir, or add --sandbox',
  },
  {
    field: 'limits.scratchBytes',
    applies: ({ limits }) => limits?.scratchBytes !== undefined,
    message: 'limits.scratchBytes: a workspace job writes to your own folders, whose size the nodes cannot limit',
    hint: 'remove this limit, or add --sandbox',
  },
  {
    field: 'code.bundle',
    applies: ({ code }) =>
      code?.bundle !== undefined && !hasTrait(code.language ?? defaultLanguage, 'acceptsWorkspaceBundle'),
    message: 'a workspace job accepts a bundle only for a Python script',
    hint: 'send only the script or the command, which reads its other files from your folder; or use --sandbox',
  },
];

const refusedInSandbox = (['ownNodes', 'series', 'isUntrusted', 'staysLocal', 'hostPrograms'] as const).map(
  (field): Refusal => ({
    field,
    applies: (submission) => submission[field] !== undefined,
    message: `${field}: this field applies only to a workspace job`,
    hint: `omit it, or send the header ${workspaceKeyHeader}`,
  }),
);

/**
 * Checks the options and the code. The language of a bundle may be known only after its inspection, so call this function again then.
 * @throws Fault REQUEST_INVALID if the mode of the submission does not support one of them.
 */
export function checkMode(submission: ModalSubmission): void {
  const refusals = getMode(submission) === 'sandbox' ? refusedInSandbox : refusedForWorkspace;
  const found = refusals.find(({ applies }) => applies(submission));
  if (found !== undefined) throw new Fault('REQUEST_INVALID', found.message, { field: found.field, hint: found.hint });
}

/** @throws Fault REQUEST_INVALID unless the file is a path in a workspace job, or has its content in a sandbox job. */
export function checkFileMode({ name, path }: Pick<FileItem, 'name' | 'path'>, workspace: JobSpec['workspace']): void {
  if (workspace !== undefined && path === undefined)
    throw new Fault('REQUEST_INVALID', `${name}: a workspace job takes the paths of its files, not their content`, {
      field: 'input',
      hint: 'send each file as {"name", "bytes", "path"}, or use --sandbox',
    });
  if (workspace === undefined && path !== undefined)
    throw new Fault('REQUEST_INVALID', `${name}: a sandbox job takes the content of its files, not their paths`, {
      field: 'input',
      hint: 'store the content as an object, or send a tar archive of the files',
    });
}

/**
 * Checks that a new job with the workspace `id` may run the items of an earlier job.
 * @throws Fault WORKSPACE_KEY_MISSING unless a workspace job gets a new key; REQUEST_INVALID if a sandbox job gets a key.
 */
export function checkResubmissionMode({ job, workspace }: ModalJob, id: string | undefined): void {
  if (workspace === undefined && id !== undefined)
    throw new Fault('REQUEST_INVALID', `job ${job} ran in a sandbox, so its retry cannot be a workspace job`, {
      field: workspaceKeyHeader,
      hint: 'retry it without this header, or submit a new job with das run',
    });
  if (workspace !== undefined && (id === undefined || id === workspace.id))
    throw new Fault(
      'WORKSPACE_KEY_MISSING',
      `job ${job} is a workspace job, so a retry needs a new key of its submitter`,
      {
        hint: `on the machine of the submitter, run das retry ${job}`,
      },
    );
}

/** @throws Fault REQUEST_INVALID if the job that `envFrom` names is a workspace job. */
export function checkVariableSource(spec: ModalJob): void {
  if (getMode(spec) === 'sandbox') return;
  const { job } = spec;
  throw new Fault(
    'REQUEST_INVALID',
    `envFrom: job ${job} is a workspace job, so the cluster does not have its variables`,
    {
      field: 'envFrom',
      hint: 'give the values with --env',
    },
  );
}

/** The fault if a request adds items with another key than the one of the job. A sandbox job has no key. */
export const createAppendKeyFault = (job: string): Fault =>
  new Fault('WORKSPACE_KEY_MISSING', `the items were not added, because they lack the workspace key of job ${job}`, {
    field: workspaceKeyHeader,
    hint: 'only the client that has submitted a workspace job can add items to it, over REST; for a sandbox job, send no key',
  });

/** Returns whether other machines may run a job remotely. A remote worker has their network, and their folders of `read` and `write`. */
export const mayRunRemotely = (
  { read, write }: Pick<ModalSubmission, 'read' | 'write'>,
  scopes: readonly TokenScope[],
): boolean => hasScope(scopes, 'network') && ((read ?? write) === undefined || hasScope(scopes, 'folders'));

import type { ClusterClient } from '@das/api-client';
import type { CommandSpec, JobView } from '@das/contracts';
import type { FileChanges, JoblogStart } from '@das/workspace-client';
import type { InputPart, SubmissionParts } from '../client/multipart.js';
import type { Submission } from '../client/send-submission.js';
import type { Work } from '../input/run-line/open-values.js';
import type { FileList } from '../input/list-files.js';
import type { Program } from '../input/program.js';
import type { MachinePlan } from '../plan/machines.js';
import type { ProgramPlan } from '../plan/program.js';

/** A job that is ready to be submitted. */
export interface Draft extends Pick<SubmissionParts, 'retryOf' | 'key' | 'input' | 'close'> {
  /** The fields of the submission, except those of the code. */
  readonly spec: Readonly<Record<string, unknown>>;
  /** Omitted for a resubmission with the old code. */
  readonly program?: Program | undefined;
  /** The files of the job, if each file is one item. */
  readonly list?: FileList | undefined;
  readonly joblog?: JoblogStart | undefined;
}

export type OldCommand = Pick<CommandSpec, 'run' | 'words'>;

/** The two ways to submit a job: as a workspace job, or as a sandbox job. All methods throw UsageError, and the errors of requests. */
export interface JobMode {
  /** A workspace job ends with its client, and belongs to a series (ADR 26). */
  readonly isWorkspaceJob: boolean;
  /** Reads the script, program or command. */
  resolveProgram(words: readonly string[], plan: ProgramPlan): Promise<Program>;
  /** Adds to a program what its items need in this mode. */
  completeWork?(work: Work): Promise<Work>;
  /** For a resubmission: returns how the command of the old job runs. `stored` comes from the cluster. */
  recallCommand(stored: OldCommand | undefined): OldCommand | undefined;
  /** Returns the machines that can run the program. It is undefined for a resubmission with the old code. */
  narrowMachines?(machines: MachinePlan, program: Program | undefined): Promise<MachinePlan>;
  submit(client: ClusterClient, draft: Draft, submission: Submission): Promise<JobView>;
  /** The headers with which the client adds items to the submitted job. */
  readonly headers: Readonly<Record<string, string>>;
  /** Must be called with the JSON text of each item that the client adds, before it is sent. @throws file system errors. */
  grantItem?(json: string): void;
  /** Names the files that have changed after the results that the submitted job has kept. Never throws. */
  findChanges?(job: JobView): Promise<FileChanges>;
  /** Names the items of the ended job that the person must check. Never throws. */
  listInDoubt?(job: JobView): Promise<string[]>;
  /** Must be called when the job has ended, because an open question delays all output. */
  withdrawQuestions?(): void;
  /** Must be called when the client leaves the submitted job, with its last known state. Never throws. */
  leave(job: JobView): Promise<void>;
}

/** Returns the input of a job whose items are files. `readLines` yields one JSON line for each file. */
export const toFileInput = ({ files }: FileList, readLines: InputPart['open']): InputPart[] => [
  { name: files.length === 1 ? (files[0]?.name ?? '') : `${files.length} files`, open: readLines },
];

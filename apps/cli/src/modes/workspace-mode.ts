import { mkdir } from 'node:fs/promises';
import process from 'node:process';
import { type ClusterClient, NoClusterError, ProblemError } from '@das/api-client';
import {
  type HostPrograms,
  type JobOptions,
  type JobView,
  type SeriesJob,
  isJobEnded,
  listWantedHosts,
  workspaceKeyHeader,
} from '@das/contracts';
import { resolveHome } from '@das/cluster-home';
import { type Cancel, getErrorMessage, succeeds } from '@das/kernel';
import { createId } from '@das/platform/basics';
import { type WorkspaceManifest, ManifestFolder, toWorkspaceId, listPlaces } from '@das/local-workspaces';
import { ItemPaths } from '@das/path-rules';
import { endManifest } from '@das/file-service';
import {
  type JoblogStart,
  type FileNotes,
  type Joined,
  type FileChanges,
  hasKeptItems,
  toEnding,
  joinSeries,
  endLog,
  hasJournals,
  tidyJobs,
} from '@das/workspace-client';
import { CliClient } from '../client/cli-client.js';
import { isTrusted, listKnownTokens, listOwnNodes } from '../client/own-cluster.js';
import { readAhead } from '../client/multipart.js';
import type { Submission } from '../client/send-submission.js';
import { submitJob } from '../client/submit.js';
import { uploadBytes } from '../client/upload-object.js';
import { toTraceHeaders } from '../core/trace-headers.js';
import type { GlobalOptions } from '../context.js';
import { UsageError } from '../core/parse.js';
import { askIfTerminal } from '../input/ask-terminal.js';
import { createCodeParts } from '../input/send-code.js';
import type { Program } from '../input/program.js';
import type { MachinePlan } from '../plan/machines.js';
import type { ProgramPlan } from '../plan/program.js';
import {
  type ManifestSource,
  createManifest,
  describeMissingIncludes,
  expandIncludes,
  predictLackingProgram,
} from './create-manifest.js';
import { grantItems, readPathItems } from './item-grants.js';
import { resolveLocalProgram } from './local-program.js';
import { type Draft, type JobMode, type OldCommand, toFileInput } from './mode.js';
import { startBackgroundService } from './serving/background.js';
import { ForegroundService } from './serving/foreground.js';
import type { ServedJob } from './serving/served-job.js';
import { decideCommandVariables } from './variable-sources.js';

/** Leaves the files and the variables of a job on this machine, and writes the workspace manifest with which its nodes run the job (ADR 25). */
export class WorkspaceMode implements JobMode {
  readonly isWorkspaceJob = true;
  readonly #manifests: ManifestFolder;
  readonly #questions = new AbortController();
  #key = '';
  #joblog: JoblogStart | undefined;
  #earlierJobs: readonly SeriesJob[] = [];
  #itemPaths: ItemPaths | undefined;
  /** After this call, this process is no longer the client of the job. */
  #release: Cancel | undefined;
  #service: ForegroundService | undefined;
  /** The write that adds the ID of the job to its manifest. */
  #binding: Promise<void> = Promise.resolve();
  #housework: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly source: ManifestSource,
    private readonly options: GlobalOptions,
    private readonly note: (message: string) => void,
  ) {
    this.#manifests = new ManifestFolder(source.io.env);
  }

  get headers(): Readonly<Record<string, string>> {
    return { [workspaceKeyHeader]: this.#key };
  }

  grantItem(json: string): void {
    this.#itemPaths?.addItems([json]);
  }

  resolveProgram(words: readonly string[], plan: ProgramPlan): Promise<Program> {
    return resolveLocalProgram(words, plan, this.source.io);
  }

  /** The new manifest vouches for these words, so the cluster must not choose them. */
  recallCommand(): OldCommand | undefined {
    return this.source.earlier?.code.command;
  }

  async narrowMachines(machines: MachinePlan, program: Program | undefined): Promise<MachinePlan> {
    const { named } = machines;
    const { keepsInputs } = this.source.earlier?.transfer ?? this.source.transfer ?? {};
    // A local item would change and delete the real files.
    if (keepsInputs && named !== undefined && !named.listsOwn) return { ...machines, named: { ...named, ownSlots: 0 } };
    const lacking = await predictLackingProgram(program, this.source);
    if (lacking === undefined || named?.ownSlots === 0) return machines;
    this.note(`this machine lacks ${lacking}, so only the hosts run items`);
    return { ...machines, named: { targets: [], ...named, ownSlots: 0 } };
  }

  async submit(client: ClusterClient, given: Draft, submission: Submission): Promise<JobView> {
    const draft = await drainPipe(given, submission.signal);
    const included = await expandIncludes(this.source);
    const { signal } = submission;
    const caller = { io: this.source.io, options: this.options, client, signal };
    const { manifest, note } = await createManifest(draft, this.source, included)
      .then((created) => decideCommandVariables(created, caller, draft.spec, this.source.earlierChoice))
      .catch((thrown: unknown) => (draft.close?.(), Promise.reject(thrown as Error)));
    for (const text of describeMissingIncludes(included, this.source.io).concat(note ?? [])) this.note(text);
    const mayRunRemotely = await isTrusted(caller, client, manifest.cluster);
    const id = toWorkspaceId(manifest.key);
    this.#key = manifest.key;
    this.#joblog = draft.joblog;
    let isSent = false;
    const onSent = (): void => ((isSent = true), submission.onSent());
    try {
      const joined = await this.#store(client, manifest, draft, signal);
      if (draft.spec['items'] !== 'all') this.#earlierJobs = joined?.fields.series?.jobs ?? [];
      // A resubmission runs in the folder of the old job, so it belongs to that folder.
      const origin = { ...(draft.spec as JobOptions).origin, folder: manifest.folder };
      const ownNodes: string[] =
        client instanceof CliClient ? await listOwnNodes(client.endpoint, this.options, this.source.io) : [];
      const hostPrograms = manifest.transfer && { when: manifest.transfer.when, arch: process.arch };
      const reach = {
        isUntrusted: mayRunRemotely ? undefined : true,
        staysLocal: note === undefined ? undefined : true,
      };
      const spec = { ...draft.spec, ...joined?.fields, origin, ownNodes, ...reach, hostPrograms };
      const job = await this.#send(client, { ...draft, spec }, { signal, onSent });
      // An idempotency key or a retry can return an earlier job, which has its own manifest.
      if ((draft.key ?? draft.retryOf) !== undefined && job.workspace !== id)
        return await this.#discard(id).then(() => job);
      const announcedHosts = listWantedHosts(job).filter((name) => !ownNodes.includes(name));
      const bound = { ...manifest, job: job.id, series: joined?.place };
      this.#serve({
        client,
        job: job.id,
        manifest: bound,
        manifests: this.#manifests,
        note: this.note,
        isTrusted: mayRunRemotely,
        announcedHosts,
      });
      return job;
    } catch (thrown) {
      draft.close?.();
      if (isSent && mayBeAccepted(thrown, signal)) this.#release?.();
      else await this.#discard(id);
      throw thrown;
    }
  }

  async #discard(id: string): Promise<void> {
    this.#release?.();
    await succeeds(this.#manifests.remove(id));
  }

  /** The job runs already, so an error must not end the command. The next command continues this work. */
  #serve(served: Omit<ServedJob, 'listTokens' | 'getHome'>): void {
    const { client, manifest, manifests } = served;
    this.#binding = manifests.replace(manifest);
    const flushing = Promise.all(listPlaces(manifest).map(({ key }) => manifests.getSeries(key).flush()));
    this.#housework = Promise.allSettled([
      this.#binding,
      flushing,
      tidyJobs(client, manifests, manifest, toWorkspaceId(manifest.key)),
    ]);
    const listTokens = () => listKnownTokens({ io: this.source.io, options: this.options }, client);
    const getHome = () => resolveHome(this.options, this.source.io);
    const { io } = this.source;
    const terminal = io.terminal && this.options.json !== true ? { io, withdrawn: this.#questions.signal } : undefined;
    this.#service = new ForegroundService({ ...served, listTokens, getHome, terminal });
  }

  withdrawQuestions(): void {
    this.#questions.abort();
  }

  /** Writes the manifest, and adds the job to its series. */
  async #store(
    client: ClusterClient,
    manifest: WorkspaceManifest,
    draft: Draft,
    signal: AbortSignal,
  ): Promise<Joined | undefined> {
    const manifests = this.#manifests;
    const id = toWorkspaceId(manifest.key);
    const { earlier, io } = this.source;
    try {
      this.#release = await manifests.create(manifest, client.clock);
      if (earlier !== undefined) manifests.getGrants(id).inherit(manifests.getGrants(earlier.id));
      this.#itemPaths = new ItemPaths(manifest, manifests.getGrants(id));
      if (hasJournals(manifest)) await manifests.getJournals(id).create();
      const upload = (content: Buffer) => uploadBytes(client, content, signal);
      const context = {
        client,
        manifests,
        signal,
        upload,
        note: this.note,
        startedAt: io.startedAt ?? client.clock.now(),
      };
      const consent = {
        acceptsChanges: this.source.acceptsChanges === true,
        acceptsDoubts: this.source.acceptsDoubts === true,
        ask: (question: string) => askIfTerminal(io, question, signal),
      };
      return (
        manifest.series && (await joinSeries({ ...context, ...consent }, manifest, manifest.series, draft, earlier?.id))
      );
    } catch (thrown) {
      const { code, path } = thrown as NodeJS.ErrnoException;
      if (path === undefined && code !== 'ENOSPC' && code !== 'EDQUOT') throw thrown;
      throw new UsageError(`the workspace manifest of the job cannot be written to ${manifests.path} (${code})`, {
        hint: 'make this folder writable, or add --sandbox',
      });
    }
  }

  async findChanges(job: JobView): Promise<FileChanges> {
    let outdated: FileChanges['outdated'];
    const find = async (files: FileNotes): Promise<string[]> => {
      const found = await files.findChanges();
      outdated = this.source.acceptsChanges === true ? undefined : found.outdated;
      return [...found.notes];
    };
    return { notes: hasKeptItems(job) ? await this.#listFileNotes(job, find) : [], outdated };
  }

  async listInDoubt(job: JobView): Promise<string[]> {
    return job.items.failed > 0 ? this.#listFileNotes(job, (notes) => notes.listInDoubt()) : [];
  }

  async #listFileNotes(job: JobView, list: (notes: FileNotes) => Promise<string[]>): Promise<string[]> {
    if (this.#service === undefined) return [];
    const { FileNotes } = await import('@das/workspace-client/series/file-notes');
    const context = { ...this.#service.served, earlier: this.#earlierJobs, cwd: this.source.io.cwd };
    return list(new FileNotes(context, job)).catch((error: unknown) => [
      `the files of the items of job ${job.id} could not be checked: ${getErrorMessage(error)}`,
    ]);
  }

  /** A job that has not ended is cancelled after this call, unless it is detached. */
  async leave(job: JobView): Promise<void> {
    const service = this.#service;
    const { io, isDetached } = this.source;
    if (service === undefined) return;
    this.withdrawQuestions();
    await Promise.all([this.#housework, service.stop()]);
    if (isJobEnded(job.state))
      await this.#end(job, service.served).catch((error: unknown) =>
        this.note(`your variables remain in ${this.#manifests.path}/${job.workspace}: ${getErrorMessage(error)}`),
      );
    else if (isDetached === true) await startBackgroundService({ io, options: this.options }, service.served);
    this.#release?.();
  }

  async #end(job: JobView, { client, manifest }: ServedJob): Promise<void> {
    const id = toWorkspaceId(manifest.key);
    const ending = toEnding(job, client.clock.now());
    // A command of `das exec` that has succeeded is neither retried nor resumed, and make can run thousands of them.
    if (job.command !== undefined && ending.isComplete) return this.#manifests.remove(id);
    // A note without its job would hide the finished items, for example after a full disk.
    await this.#binding.catch(() => this.#manifests.replace(manifest));
    // Journals that remain are deleted with the note.
    if (ending.isComplete) await succeeds(this.#manifests.getJournals(id).clear());
    await endManifest(this.#manifests, id, { ...ending, log: await endLog(this.#manifests, manifest, this.#joblog) });
  }

  /** With `--host-programs`, a folder of `--write` outside the working directory is one of the hosts (ADR 30). */
  #listOwnWritable({ write = [], hostPrograms }: JobOptions & { hostPrograms?: HostPrograms }): readonly string[] {
    return write.filter((path) => hostPrograms?.when !== 'always' || path.startsWith(`${this.source.io.cwd}/`));
  }

  async #send(client: ClusterClient, draft: Draft, submission: Submission) {
    const { spec, program, list, joblog: __, ...parts } = draft;
    const watched = grantItems(draft, this.#itemPaths!);
    const { env: _, ...shared } = spec;
    for (const folder of this.#listOwnWritable(spec)) await createFolder(folder);
    const sent = program && (await createCodeParts(client, program.code, submission.signal));
    const input = list === undefined ? watched : toFileInput(list, () => readPathItems(list));
    const all = {
      ...parts,
      // The repeat of an idempotency key must come from the same folder.
      spec: { ...shared, ...program?.spec, workspaceName: draft.key && this.source.io.cwd },
      code: sent?.code,
      input,
      headers: { ...this.headers, ...toTraceHeaders(this.source.io.env['TRACEPARENT'], this.note) },
    };
    return submitJob(client, all, `das-${createId()}`, submission);
  }
}

/** Later jobs of the series wait for this submission. One of them may feed its pipe, so the pipe is read first. A sample needs no end. */
async function drainPipe(draft: Draft, signal: AbortSignal): Promise<Draft> {
  const { input, close, spec } = draft;
  if (input === undefined || close === undefined || spec['sample'] !== undefined) return draft;
  signal.addEventListener('abort', close);
  try {
    const parts = await readAhead(input);
    signal.throwIfAborted();
    return { ...draft, input: parts };
  } catch (thrown) {
    close();
    throw thrown;
  }
}

/** Returns whether the job of a complete submission can exist although the client got this error. */
const mayBeAccepted = (thrown: unknown, signal: AbortSignal): boolean =>
  thrown instanceof ProblemError ? thrown.problem.status >= 500 : thrown instanceof NoClusterError || signal.aborted;

/** `--write` creates a missing folder in every mode. */
async function createFolder(folder: string): Promise<void> {
  await mkdir(folder, { recursive: true }).catch(({ code }: NodeJS.ErrnoException) => {
    throw new UsageError(`${folder} cannot be created (${code})`, { field: '--write' });
  });
}

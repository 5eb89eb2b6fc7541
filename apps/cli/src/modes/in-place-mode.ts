import { mkdir } from 'node:fs/promises';
import { type ClusterClient, NoClusterError, ProblemError } from '@das/api-client';
import { type JobOptions, type JobView, isJobEnded, workspaceKeyHeader } from '@das/contracts';
import { getErrorMessage } from '@das/kernel';
import { createId } from '@das/platform/basics';
import { type Proof, ItemPaths, ProofFolder, endProof, toWorkspaceId } from '@das/workspace';
import { CliClient } from '../client/cli-client.js';
import { isTrusted, listOwnNodes } from '../client/own-cluster.js';
import type { Submission } from '../client/send-submission.js';
import { submitJob } from '../client/submit.js';
import type { GlobalOptions } from '../context.js';
import { UsageError } from '../core/parse.js';
import { createCodeParts } from '../input/code.js';
import type { CommandOptions, Program } from '../input/program.js';
import { type Heritage, checkRetry, inheritItems, settleRecords } from './continued-jobs.js';
import { type ProofSource, createProof } from './create-proof.js';
import { grantItems, listItemTexts, readPathItems } from './item-grants.js';
import { resolveLocalProgram } from './local-program.js';
import { type Draft, type JobMode, type OldCommand, toFileInput } from './mode.js';
import { Resumption } from './resumption.js';
import { startBackgroundService } from './serving/background.js';
import { ForegroundService } from './serving/foreground.js';
import { tidyJobs } from './tidy.js';

/** Leaves the files and the variables of a job on this machine, and writes the proof with which its nodes run the job (ADR 82). */
export class InPlaceMode implements JobMode {
  readonly #proofs: ProofFolder;
  #key = '';
  #itemPaths: ItemPaths | undefined;
  #resumption: Resumption | undefined;
  #service: ForegroundService | undefined;
  #housework: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly source: ProofSource,
    private readonly options: GlobalOptions,
    private readonly note: (message: string) => void,
  ) {
    this.#proofs = new ProofFolder(source.io.env);
  }

  get headers(): Readonly<Record<string, string>> {
    return { [workspaceKeyHeader]: this.#key };
  }

  grantItem(json: string): void {
    this.#itemPaths?.add(listItemTexts(json));
  }

  resolveProgram(words: readonly string[], options: CommandOptions): Promise<Program> {
    return resolveLocalProgram(words, options, this.source.io);
  }

  /** The new proof vouches for these words, so the cluster must not choose them. */
  recallCommand(): OldCommand | undefined {
    return this.source.earlier?.code.command;
  }

  async submit(client: ClusterClient, draft: Draft, submission: Submission): Promise<JobView> {
    const proof = await createProof(draft, this.source, client.clock.now());
    const mayCopy = await isTrusted({ io: this.source.io, options: this.options }, client, proof.cluster);
    this.#resumption = new Resumption(this.#proofs, proof, draft);
    const resumed = await this.#resumption.findSource();
    const [{ retryOf }, runsAll] = [draft, draft.spec['items'] === 'all'];
    if (hasJournals(proof) && retryOf !== undefined && !runsAll) await checkRetry(client, this.#proofs, retryOf);
    const heritage = runsAll || !hasJournals(proof) ? undefined : await this.#findHeritage(client, retryOf, resumed);
    const begunItems = await this.#store(proof, heritage).catch(({ code }: NodeJS.ErrnoException) => {
      throw new UsageError(`the proof of the job cannot be written to ${this.#proofs.path} (${code})`, {
        hint: 'make this folder writable, or add --sandbox',
      });
    });
    // A retry runs in the folder of the old job, so it belongs to that folder.
    const origin = { ...(draft.spec as JobOptions).origin, folder: proof.folder };
    const spec = { ...draft.spec, origin, reuse: resumed?.job, begunItems, isUntrusted: mayCopy ? undefined : true };
    this.#key = proof.key;
    let isSent = false;
    const { signal } = submission;
    const onSent = (): void => ((isSent = true), submission.onSent());
    const job = await this.#send(client, { ...draft, spec }, { signal, onSent }).catch(async (thrown: unknown) => {
      if (!isSent || !mayBeAccepted(thrown, signal)) await this.#proofs.remove(toWorkspaceId(proof.key));
      throw thrown;
    });
    // The job runs already, so an error must not end the command. The next command continues this work.
    const tidying = tidyJobs(client, this.#proofs, proof, toWorkspaceId(proof.key));
    const accepted = { ...proof, job: job.id, continues: retryOf ?? resumed?.job };
    this.#housework = Promise.allSettled([this.#proofs.replace(accepted), tidying]);
    const served = { client, job: job.id, proof, proofs: this.#proofs, note: this.note };
    this.#service = new ForegroundService({ ...served, isTrusted: mayCopy });
    for (const note of this.#resumption.listNotes(job)) this.note(note);
    return job;
  }

  async #findHeritage(
    client: ClusterClient,
    retryOf: string | undefined,
    resumed: { readonly job: string; readonly id: string } | undefined,
  ): Promise<Heritage | undefined> {
    const [job, id, isRenumbered] = [
      resumed?.job ?? retryOf,
      (resumed ?? this.source.earlier)?.id,
      resumed !== undefined,
    ];
    if (job === undefined || id === undefined) return undefined;
    return { id, isRenumbered, records: await settleRecords(client, this.#proofs, { job, id }, isRenumbered) };
  }

  /** Returns the items that must run in place. */
  async #store(proof: Proof, heritage: Heritage | undefined) {
    await this.#proofs.create(proof);
    const grants = this.#proofs.getGrants(toWorkspaceId(proof.key));
    if (this.source.earlier !== undefined) grants.inherit(this.#proofs.getGrants(this.source.earlier.id));
    this.#itemPaths = new ItemPaths(proof, grants);
    if (!hasJournals(proof)) return undefined;
    const id = toWorkspaceId(proof.key);
    if (heritage === undefined) return void (await this.#proofs.getJournals(id).create());
    return inheritItems(this.#proofs, id, heritage);
  }

  async recordEnd(job: JobView, now: number): Promise<void> {
    await this.#resumption
      ?.save(job, now)
      .catch((error: unknown) =>
        this.note(
          `--resume cannot continue this job, because the state of its files was not saved: ${getErrorMessage(error)}`,
        ),
      );
  }

  /** A command of `das exec` that has succeeded is neither retried nor resumed, and make can run thousands of them. */
  async leave({ state, command, open, items }: JobView): Promise<void> {
    // An open job ends without its client.
    await Promise.all([this.#housework, this.#stopService(!isJobEnded(state) && open === undefined)]);
    if (!isJobEnded(state)) return;
    const id = toWorkspaceId(this.#key);
    // Journals that remain are deleted with the note.
    if (state === 'succeeded' && items.failed === 0) await Promise.allSettled([this.#proofs.getJournals(id).clear()]);
    await (command !== undefined && state === 'succeeded' ? this.#proofs.remove(id) : endProof(this.#proofs, id)).catch(
      (error: unknown) => this.note(`your variables remain in ${this.#proofs.path}/${id}: ${getErrorMessage(error)}`),
    );
  }

  async #stopService(isStillNeeded: boolean): Promise<void> {
    const [service, { io }] = [this.#service, this.source];
    if (service === undefined || !isStillNeeded) return service?.stop();
    // A closing terminal sends a second hangup, which must not end this process before its successor has started.
    const removeListener = io.onInterrupt(() => undefined);
    await service.stop();
    await startBackgroundService({ io, options: this.options }, service.served);
    removeListener();
  }

  async #send(client: ClusterClient, draft: Draft, submission: Submission) {
    const { spec, program, list, ...parts } = draft;
    const watched = grantItems(draft, this.#itemPaths!);
    const { env: _, ...shared } = spec;
    for (const folder of (spec as JobOptions).write ?? []) await createFolder(folder);
    const sent = program && (await createCodeParts(client, program.code, submission.signal));
    const input = list === undefined ? watched : toFileInput(list, () => readPathItems(list));
    const ownNodes =
      client instanceof CliClient ? await listOwnNodes(client.endpoint, this.options, this.source.io) : [];
    const all = {
      ...parts,
      spec: { ...shared, ...program?.spec, ownNodes },
      code: sent?.code,
      input,
      headers: this.headers,
    };
    return submitJob(client, all, `das-${createId()}`, submission);
  }
}

const hasJournals = ({ code }: Proof): boolean => code.command !== undefined && code.command.once !== true;

/** Returns whether the job of a complete submission can exist although the client got this error. */
const mayBeAccepted = (thrown: unknown, signal: AbortSignal): boolean =>
  thrown instanceof ProblemError ? thrown.problem.status >= 500 : thrown instanceof NoClusterError || signal.aborted;

/** `--write` creates a missing folder in every mode. */
async function createFolder(folder: string): Promise<void> {
  await mkdir(folder, { recursive: true }).catch(({ code }: NodeJS.ErrnoException) => {
    throw new UsageError(`${folder} cannot be created (${code})`, { field: '--write' });
  });
}

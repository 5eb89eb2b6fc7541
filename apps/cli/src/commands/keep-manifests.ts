/* A program in another language writes no workspace manifest itself. It starts `das keep-manifests`, and sends one request per line (ADR 31). */
import { createInterface } from 'node:readline';
import { abandonJob } from '@das/api-client';
import { isJobEnded, softwareVersion } from '@das/contracts';
import { identifySelf, resolveEndpoint } from '@das/cluster-home';
import { type Cancel, UsageError, getErrorMessage, succeeds, tryOr } from '@das/kernel';
import { readTimeZone, sleep } from '@das/platform/basics';
import { ItemPaths, readSavedIncludes } from '@das/path-rules';
import {
  type WorkspaceManifest,
  type ManifestRequest,
  ManifestFolder,
  createWorkspaceKey,
  toWorkspaceId,
  manifestRequestSchema,
  readMachineFingerprint,
  readProcessSettings,
} from '@das/local-workspaces';
import { endManifest } from '@das/file-service';
import { type Decided, decideVariables, findJob, searchJob, tidyJobs } from '@das/workspace-client';
import { CliClient, hasHosts } from '../client/cli-client.js';
import type { Context } from '../context.js';
import { recallCode } from '../modes/code-version.js';
import { LateChangeError, checkLateChanges } from '../modes/late-changes.js';
import { describeModules } from '../modes/project-modules.js';
import { startBackgroundService } from '../modes/serving/background.js';
import { askProgramUser, readMachines } from '../modes/variable-sources.js';
import { ClusterClients } from './up/cluster-clients.js';

/** Time after the submission at which the file service of a job starts (ms). A shorter job pays nothing for it. */
const serveAfterMs = 500;

/** Time for which the end of the program waits for the cancellation of its jobs (ms). */
const cancelMs = 5_000;

/** A manifest of the program. Nothing remains of the manifest of a session. */
interface Kept {
  readonly manifest: WorkspaceManifest;
  readonly isSession: boolean;
  readonly paths: ItemPaths;
  readonly stop: AbortController;
  /** After this call, this process is no longer the client of the job. */
  readonly release: Cancel;
  job?: string;
  /** The file service, and the check of the user's other manifests. Both start when the manifest gets its job. */
  work?: Promise<unknown>;
}

type CreateRequest = Extract<ManifestRequest, { action: 'create' }>;

/** The program submits `staysLocal` with its job, and shows `note` as a warning. */
interface Created {
  readonly key: string;
  /** The program refuses a `das` that is too old for it. */
  readonly version: string;
  readonly staysLocal: boolean;
  readonly note: string | undefined;
}

/** `das keep-manifests`: writes the workspace manifests of a program, serves the files of its jobs, and cancels them when the program ends. */
export async function keepManifests(context: Context): Promise<void> {
  const { io, options } = context;
  // The program can be a fork, which has the address of the cluster from a parent that has exited.
  if (options.home !== undefined) new ClusterClients(options.home, await identifySelf()).enter('client');
  const ended = new AbortController();
  const writer = new ManifestWriter(context, ended.signal);
  const lines = createInterface({ input: io.stdin });
  // Slurm and systemd signal all processes. The program can survive that, and its end closes the input.
  const removeListener = io.onInterrupt(() => undefined);
  const answering = new Set<Promise<unknown>>();
  for await (const line of lines) {
    if (line === '') continue;
    const answer = answerLine(writer, line)
      .then((reply) => succeeds(io.out(`${JSON.stringify(reply)}\n`)))
      .finally(() => answering.delete(answer));
    answering.add(answer);
  }
  ended.abort();
  await writer.leave(Promise.all(answering));
  removeListener();
}

async function answerLine(writer: ManifestWriter, line: string): Promise<object> {
  // The message of a syntax error would quote the line, which contains secrets.
  const sent = tryOr(() => JSON.parse(line) as { readonly number?: unknown } | undefined, undefined);
  try {
    return { number: sent?.number, ...(await writer.answer(manifestRequestSchema.parse(sent))) };
  } catch (error) {
    return { number: sent?.number, error: getErrorMessage(error), hint: findHint(error) };
  }
}

function findHint(error: unknown): string | undefined {
  if (error instanceof LateChangeError) return 'no item has started; list the items again, and repeat the call';
  return error instanceof UsageError ? error.details.hint : undefined;
}

class ManifestWriter {
  readonly #manifests: ManifestFolder;
  /** The manifests by their keys. */
  readonly #kept = new Map<string, Kept>();
  /** The latest write of a manifest. */
  #writing: Promise<unknown> = Promise.resolve();
  /** The running check of the other manifests. New jobs share it, because it sends a request for each open job. */
  #tidying: Promise<unknown> | undefined;
  /** The time of the last check of each folder (ms since 1970). A program that lives on can repeat a refused call. */
  readonly #checkedAt = new Map<string, number>();
  /** A program can submit many jobs, so a question without an answer is not repeated. */
  readonly #asked = new Set<string>();

  /** `ended` aborts when the program has ended. */
  constructor(
    private readonly context: Context,
    private readonly ended: AbortSignal,
  ) {
    this.#manifests = new ManifestFolder(context.io.env);
  }

  /** Returns the fields of the reply. @throws file system errors. */
  answer(request: ManifestRequest): Promise<object | void> {
    // After Ctrl-C, a program cleans up without waiting for its last reply. The clean-up must not overtake a write.
    const answer = this.#writing.then(() => this.#perform(request));
    if (request.action === 'create' || request.action === 'bind') this.#writing = succeeds(answer);
    return answer;
  }

  /** Must be called when the program has ended. `answered` resolves after its last request. The cancellations do not wait for that. */
  async leave(answered: Promise<unknown>): Promise<void> {
    await this.#writing;
    let connecting: Promise<CliClient | undefined> | undefined;
    const connect = () => (connecting ??= this.#createClient().catch(() => undefined));
    const abandon = (all: readonly Kept[]) => Promise.allSettled(all.map((kept) => this.#abandon(kept, connect)));
    const { held = [], releasing = [] } = Object.groupBy(this.#kept.values(), ({ stop }) =>
      stop.signal.aborted ? 'releasing' : 'held',
    );
    await Promise.all([abandon(held), answered]);
    // A release can have failed.
    await abandon(releasing.filter(({ manifest }) => this.#kept.has(manifest.key)));
  }

  async #perform(request: ManifestRequest): Promise<object | void> {
    if (request.action === 'create') return this.#create(request);
    const kept = this.#kept.get(request.key);
    if (kept === undefined) return;
    if (request.action === 'bind') return this.#bind(kept, request.job);
    if (request.action !== 'grant') return this.#release(kept, request.action);
    kept.paths.addWords(request.texts);
    kept.paths.addItems(request.items);
  }

  async #create(request: CreateRequest): Promise<Created> {
    const { fields, isSession, startedAt, continues } = request;
    // A busy server leaves many of these requests behind, and they would delay the cancellation of its jobs.
    this.ended.throwIfAborted();
    // A wrong line among these paths must stop every submission.
    readSavedIncludes(this.#manifests.home);
    const { grants, note } = await this.#decide(request);
    const { folder } = fields;
    await checkLateChanges(this.context, folder, this.#checkedAt.get(folder) ?? startedAt).finally(() =>
      this.#checkedAt.set(folder, this.context.clock.now()),
    );
    // This process is a child of the program, which can send its current limits itself.
    const inherited = readProcessSettings({ ...this.context.io.callerAttributes, openFiles: undefined });
    const { umask = inherited.umask, limits = inherited.limits } = fields;
    const earlier = continues && (await this.#manifests.readLocalRecord(continues.workspace));
    const manifest = {
      ...fields,
      ...inherited,
      grants,
      // A session of Python has the texts of its modules.
      codeAt: fields.codeAt ?? (isSession ? undefined : this.context.clock.now()),
      ...(continues && earlier && (await recallCode(earlier, continues))),
      modules: isSession ? undefined : await describeModules(fields, earlier),
      umask,
      limits,
      timeZone: readTimeZone(fields.variables),
      key: createWorkspaceKey(),
      place: await readMachineFingerprint(fields.folder),
    };
    const release = await this.#manifests.create(manifest, this.context.clock);
    const paths = new ItemPaths(manifest, this.#manifests.getGrants(toWorkspaceId(manifest.key)));
    this.#kept.set(manifest.key, { manifest, isSession, paths, release, stop: new AbortController() });
    return { key: manifest.key, version: softwareVersion, staysLocal: note !== undefined, note };
  }

  #decide({ fields, program }: CreateRequest): Promise<Decided> {
    return decideVariables(fields, {
      home: this.#manifests.home,
      isProgram: true,
      findMachines: async () => readMachines(this.context, await this.#createClient(), fields.cluster, program),
      ask: async (question) => {
        if (this.#asked.has(question)) return undefined;
        this.#asked.add(question);
        return askProgramUser(program.pid, this.context.clock, question, this.ended);
      },
    });
  }

  async #bind(kept: Kept, job: string): Promise<void> {
    await this.#manifests.replace({ ...kept.manifest, job });
    kept.job = job;
    if (this.ended.aborted) return;
    this.#tidying ??= succeeds(this.#tidyOthers(kept.manifest)).finally(() => (this.#tidying = undefined));
    kept.work = Promise.all([this.#serve(kept, job), this.#tidying]);
  }

  async #tidyOthers(manifest: WorkspaceManifest): Promise<void> {
    await tidyJobs(await this.#createClient(), this.#manifests, manifest, toWorkspaceId(manifest.key));
  }

  async #serve({ manifest, stop }: Kept, job: string): Promise<void> {
    await sleep(this.context.clock, serveAfterMs, stop.signal);
    // A job that has already ended needs no files. But its program must still learn that a host cannot take part.
    const hasEnded = stop.signal.aborted;
    if (hasEnded && !hasHosts(this.context.options.home)) return;
    try {
      const { serveProgram, adviseProgram } = await import('./serve-files.js');
      const client = await this.#createClient();
      const served = [this.context, client, { ...manifest, job }, stop.signal] as const;
      const serving = hasEnded ? undefined : serveProgram(...served);
      await Promise.all([serving, adviseProgram(...served)]);
    } catch (error) {
      if (stop.signal.aborted) return;
      const remedy = `To serve them again, run \`das job resume ${job}\``;
      this.context.note(`other machines get no more files: ${getErrorMessage(error)}. ${remedy}`);
    }
  }

  /** The service first completes the changes that it has begun, because they need the manifest. */
  async #release(
    { manifest, stop, work, release, job }: Kept,
    action: 'end' | 'remove' | 'keep' | 'detach',
  ): Promise<void> {
    const id = toWorkspaceId(manifest.key);
    stop.abort();
    await work;
    if (action === 'end') await endManifest(this.#manifests, id);
    if (action === 'remove') await this.#manifests.remove(id);
    if (action === 'detach' && job !== undefined)
      await startBackgroundService(this.context, { job, manifest, note: this.context.note });
    release();
    this.#kept.delete(manifest.key);
  }

  /** If the cluster does not end the job in time, its manifest stays for the next `das`. */
  async #abandon(kept: Kept, connect: () => Promise<CliClient | undefined>): Promise<void> {
    const client = await connect();
    if (kept.job === undefined && client !== undefined) await succeeds(this.#bindSubmitted(kept, client));
    const { job, isSession } = kept;
    if (job === undefined || client === undefined)
      return this.#release(kept, job === undefined || isSession ? 'remove' : 'keep');
    await abandonJob(client, job, cancelMs, { now: true, isOrphaned: true });
    if (isSession) return this.#release(kept, 'remove');
    const view = await findJob({ client, signal: AbortSignal.timeout(cancelMs / 2) }, job).catch(() => undefined);
    if (view?.state === 'cancelled')
      this.context.note(`job ${job} has ended with its program; das retry ${job} continues it`);
    await this.#release(kept, view !== undefined && isJobEnded(view.state) ? 'end' : 'keep');
  }

  /** The program can have ended between its submission and the reply. Without its manifest, that job would fail with a wrong reason. */
  async #bindSubmitted(kept: Kept, client: CliClient): Promise<void> {
    const signal = AbortSignal.timeout(cancelMs / 2);
    const view = await searchJob({ client, signal }, toWorkspaceId(kept.manifest.key));
    if (view !== undefined) await this.#bind(kept, view.id);
  }

  /** The program reports outages itself, so this client has no notes. */
  async #createClient(): Promise<CliClient> {
    const { options, io, clock } = this.context;
    return new CliClient(await resolveEndpoint(options, io), clock);
  }
}

import process from 'node:process';
import type { JobAttempt } from '@das/contracts';
import type { RemoteSettings, FileReply, FileRequest } from '@das/contracts/file-protocol';
import type { Clock } from '@das/kernel';
import { SystemClock } from '@das/platform/basics';
import {
  type WorkspaceManifest,
  type ManifestFolder,
  explainPrivateVariables,
  explainWithheld,
  selectJobVariables,
  selectRemoteVariables,
  readSalt,
} from '@das/local-workspaces';
import { removeStagedLeftovers } from './staging-journal.js';
import { AccessHints } from './access-hints.js';
import { AccessQuestions, type Submitter } from './access-questions.js';
import { AttributeReader } from './attribute-reader.js';
import { DatabaseGuard } from './database-guard.js';
import { describeJob, describeTransfer } from './describe-job.js';
import { readFolderNames } from './folder-names.js';
import { HostResults } from './inputs/host-results.js';
import type { InputLister } from './inputs/input-lister.js';
import type { InputContext } from './inputs/input-set.js';
import type { CommandRenderer } from './inputs/item-words.js';
import { ProjectSender } from './inputs/project-sender.js';
import { Inspector } from './inspector.js';
import { JobRules } from './job-rules.js';
import { LibraryHints } from './library-hints.js';
import { type FindNodes, LiveAttempts, toCaller } from './live-attempts.js';
import { OldVersions } from './old-versions.js';
import { ReadLog, Reader } from './reader.js';
import { toFallbackReply } from './fallback.js';
import { FallbackError, fallBack } from '@das/path-rules';
import { ReturnedParts } from './returned-parts.js';
import { Snapshots } from './snapshots.js';
import { SharedOutputs } from './shared-outputs.js';
import { Writer } from './writer.js';
import { withWalker } from './walker.js';

/** A node has sent its first request, which is not answered yet. */
export interface FileServiceEvent {
  readonly node: string;
  /** The places that the node can read and write: the project, and the folders that the job names. */
  readonly workFolders: readonly string[];
}

export interface FileServiceOptions {
  readonly manifests: ManifestFolder;
  readonly findNodes: FindNodes;
  /** The tokens that this machine knows. No variable with one of them reaches a node. */
  readonly tokens: readonly string[];
  readonly note: (message: string) => void;
  /** Omitted if no person reads the notes of this process. */
  readonly submitter?: Submitter | undefined;
  readonly onEvent?: ((event: FileServiceEvent) => void) | undefined;
  /** Is needed for hosts that use their own programs. `areFiles`: the items come from `--files`. */
  readonly openRenderer?: ((areFiles: boolean) => Promise<CommandRenderer>) | undefined;
  readonly clock?: Clock | undefined;
  /** The folder of objects on this machine. As in the store, the random key of an unfinished upload is the permission to write it. */
  readonly storage?: { tryPut(key: string, page: number, bytes: Uint8Array): Promise<boolean> } | undefined;
}

/** A request that has passed its schema, from a node that runs the job. Reading needs no attempt. */
export interface FileCall {
  readonly node: string;
  readonly attempt?: JobAttempt | undefined;
  readonly request: FileRequest;
}

type Request<Ask> = Extract<FileRequest, { ask: Ask }>;

/** Gives the nodes of one job what the path rules permit, and writes their changes (ADR 27). It trusts only the manifest. */
export class FileService {
  readonly #announced = new Set<string>();
  readonly #settings: RemoteSettings;
  /** Set if no remote worker can run the command. It completes "an item …". */
  readonly #obstacle: string | undefined;
  readonly #inspector: Inspector;
  readonly #reader: Reader;
  readonly #attributes: AttributeReader;
  readonly #hints: LibraryHints;
  readonly #accessHints: AccessHints;
  readonly #questions: AccessQuestions;
  readonly #attempts: LiveAttempts;
  readonly #writer: Writer;
  readonly #clock: Clock;
  readonly #reading: InputContext;
  readonly #project: ProjectSender;
  #inputs: InputLister | undefined;
  #hasBegun = false;

  private constructor(
    private readonly manifest: WorkspaceManifest,
    private readonly options: FileServiceOptions,
    private readonly returns: ReturnedParts,
    private readonly rules: JobRules,
  ) {
    const { manifests, findNodes, tokens, note, submitter, clock = new SystemClock() } = options;
    const salt = readSalt(manifests);
    const { variables, withheld } = selectRemoteVariables(
      selectJobVariables(manifest),
      manifest.grants.variables,
      tokens,
    );
    this.#obstacle =
      explainPrivateVariables(manifest) ?? explainWithheld(manifest, variables, tokens) ?? explainToken(withheld);
    this.#inspector = new Inspector(rules, salt, tokens);
    const transfer = manifest.transfer && describeTransfer(manifest, variables, this.#inspector, rules);
    this.#settings = { ...describeJob(manifest, salt, rules.places, variables), ...(transfer && { transfer }) };
    const results = new HostResults();
    this.#reading = { inspector: this.#inspector, log: new ReadLog(rules), snapshots: new Snapshots(), results };
    const databases = new DatabaseGuard(this.#inspector, clock);
    this.#reader = new Reader(this.#inspector, this.#reading.log, this.#reading.snapshots, databases);
    this.#attributes = new AttributeReader(this.#inspector);
    this.#hints = new LibraryHints(this.#inspector, this.#settings.variables['LD_LIBRARY_PATH']);
    const asking = { inspector: this.#inspector, rules, submitter, home: manifests.home, note };
    this.#questions = new AccessQuestions(asking);
    this.#accessHints = new AccessHints(asking, this.#questions, this.#settings);
    this.#attempts = new LiveAttempts(findNodes);
    const oldVersions = new OldVersions(manifest, manifests, note);
    const staging = {
      inspector: this.#inspector,
      oldVersions,
      outputs: new SharedOutputs(note),
      results: transfer && results,
    };
    this.#writer = new Writer(staging, manifests, clock, returns, this.#attempts);
    this.#clock = clock;
    this.#project = new ProjectSender({
      reading: this.#reading,
      rules,
      manifest,
      manifests,
      questions: this.#questions,
      selectNamed: async (paths, node) => (await this.#openInputs()).selectNamed(paths, node),
      note: submitter && note,
    });
  }

  /** Completes or deletes what killed services have left, and resolves the places of the job. @throws file system errors. */
  static async open(manifest: WorkspaceManifest, options: FileServiceOptions): Promise<FileService> {
    const returns = new ReturnedParts(manifest, options.manifests);
    await returns.completeAll();
    removeStagedLeftovers(options.manifests);
    return new FileService(manifest, options, returns, await JobRules.open(manifest, options.manifests));
  }

  /** Never fails: a failure becomes a fallback. Calls may overlap. Answers a read at once. */
  answer(call: FileCall): FileReply | Promise<FileReply> {
    try {
      this.#announce(call.node);
      this.rules.grantNewItems();
      const reply = this.#dispatch(call);
      return 'then' in reply ? reply.catch(toFallbackReply) : reply;
    } catch (error) {
      return toFallbackReply(error);
    }
  }

  /** Waits for the changes that are being applied, and deletes all other staged files. Later changes are not accepted. */
  async close(): Promise<void> {
    await Promise.all([this.#writer.close(), this.#attributes.close()]);
  }

  #dispatch({ node, attempt, request }: FileCall): FileReply | Promise<FileReply> {
    switch (request.ask) {
      case 'describe':
        return describe(this.#settings, request.arch, this.#obstacle);
      case 'begin':
        return this.#begin(node, attempt, request);
      case 'inputs':
      case 'sentInputs':
        return this.#listInputs(request, node);
      case 'project':
        return this.#project.list(request, node);
      case 'missing':
        this.#project.adviseOnMissing(request.error, node);
        return { answer: 'done' };
      case 'stat':
        return this.#reader.stat(request);
      case 'list':
        return this.#reader.list(request, node);
      case 'names':
        return readFolderNames(this.#inspector, this.rules.places, request);
      case 'hints':
        return { answer: 'hints', paths: this.#hints.list(request.path, node) };
      case 'attributes':
        return this.#attributes.read(request);
      case 'page':
        return this.#writePage(request);
      case 'explain':
        return { answer: 'done', ...(this.#accessHints.explain(request, node) && { isPending: true }) };
      case 'read':
        return this.#reader.read(request, node);
      default:
        return attempt === undefined ? { answer: 'stale' } : this.#return(node, attempt, request);
    }
  }

  /** Needs no check of the attempt, because it only reads, and deletes only what this node has sent. */
  async #begin(node: string, attempt: JobAttempt | undefined, request: Request<'begin'>): Promise<FileReply> {
    // Otherwise a resubmission would take this job for one that never started, and keep the results of an older one.
    if (!this.#hasBegun) this.rules.grants.append('begun', [node], true);
    this.#hasBegun = true;
    this.rules.markChanging(request.changing);
    const { revision } = this.rules;
    this.#writer.deleteRecords(node, request.committed);
    // A node that has restarted runs an attempt again. The first run must not make a record after this reply.
    if (attempt !== undefined) await this.#writer.forget(toCaller(node, attempt));
    const mustRecover = attempt !== undefined && this.returns.mustRecover(attempt);
    const [guessed, plain] = withWalker(
      () => [this.#reader.readGuesses(request, node), this.#attributes.selectPlain(request.folders)] as const,
    );
    const pause = this.#questions.isPaused(node) && ({ isPending: true } as const);
    return {
      answer: 'begin',
      revision,
      mustRecover,
      ...pause,
      ...guessed,
      plainFolders: await plain,
      now: this.#clock.now(),
    };
  }

  async #listInputs(request: Request<'inputs' | 'sentInputs'>, node: string): Promise<FileReply> {
    const { manifest, options } = this;
    if (manifest.transfer === undefined || options.openRenderer === undefined)
      throw fallBack('may not use the programs of a host');
    const inputs = await this.#openInputs();
    const renderer = await options.openRenderer(request.areFiles);
    return request.ask === 'inputs'
      ? inputs.list(request, node, renderer)
      : inputs.selectCopies(request, node, renderer);
  }

  async #openInputs(): Promise<InputLister> {
    const { InputLister } = await import('./inputs/input-lister.js');
    return (this.#inputs ??= new InputLister(
      this.#reading,
      this.manifest,
      this.#settings,
      this.options.tokens,
      this.#project,
    ));
  }

  async #return(node: string, attempt: JobAttempt, request: Request<'recover' | 'stage' | 'end'>): Promise<FileReply> {
    if (request.ask !== 'recover') return this.#writer.answer(node, attempt, request);
    const isLive = await this.#attempts.check(node, attempt, request.offset === 0);
    return isLive ? this.returns.recover(attempt, request) : { answer: 'stale' };
  }

  async #writePage({ key, page, content }: Extract<FileRequest, { ask: 'page' }>): Promise<FileReply> {
    if ((await this.options.storage?.tryPut(key, page, content)) === true) return { answer: 'done' };
    throw new FallbackError({ kind: 'write' });
  }

  /** A node can skip `describe`, so every kind of request counts. */
  #announce(node: string): void {
    if (!this.#announced.has(node)) this.options.onEvent?.({ node, workFolders: this.rules.workFolders });
    this.#announced.add(node);
  }
}

const explainToken = ([name]: readonly string[]): string | undefined =>
  name && `has $${name}, and a token of the cluster never leaves your machine. Keep it only in DAS_TOKEN`;

function describe(settings: RemoteSettings, arch: string, obstacle: string | undefined): FileReply {
  const detail = arch === process.arch || settings.transfer ? obstacle : `needs the processor ${process.arch}`;
  if (detail !== undefined) throw fallBack(detail);
  return { answer: 'describe', settings };
}

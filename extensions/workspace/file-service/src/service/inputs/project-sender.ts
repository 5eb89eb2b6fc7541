import type { FileReply, FileRequest } from '@das/contracts/file-protocol';
import { type WorkspaceManifest, type ManifestFolder, markAnnounced } from '@das/local-workspaces';
import { contains } from '@das/kernel';
import { hasSecretName, isOwnerOnly, resolveLinks } from '@das/private-files';
import {
  type Remainder,
  formatMissingAdvice,
  formatProjectNote,
  omitUnimportant,
  rankOmissions,
} from '@das/transfer-folders';
import type { JobRules } from '../job-rules.js';
import { fallBack } from '@das/path-rules';
import { withWalker } from '../walker.js';
import type { InputContext } from './input-set.js';
import { type OmissionContext, type OwnRules, PrivateOmissions } from './private-omissions.js';
import { ProjectFeed } from './project-feed.js';

/** Each remembered omission needs a file. */
const rememberedMax = 20;

interface SenderContext extends Pick<OmissionContext, 'questions' | 'selectNamed' | 'note'> {
  readonly reading: InputContext;
  readonly rules: JobRules;
  readonly manifest: WorkspaceManifest;
  readonly manifests: ManifestFolder;
}

/**
 * Returns the project that hosts get, or undefined if they get only what the job names. A person who uses only the transfer options of GNU
 * parallel has listed the files, and has not asked for more.
 */
export const findSentProject = ({ transfer, folder }: WorkspaceManifest, { root }: JobRules): string | undefined =>
  transfer?.when === 'always' && root !== undefined && contains(root, resolveLinks(folder)) ? root : undefined;

/** Sends the project of a job to its hosts, and tells the submitter what stays (ADR 30). */
export class ProjectSender {
  #feed: ProjectFeed | undefined;
  #privateOmissions: PrivateOmissions | undefined;
  #hasAnnounced = false;
  #hasAdvised = false;

  constructor(private readonly context: SenderContext) {}

  /** @throws FallbackError; file system errors. */
  async list(request: Extract<FileRequest, { ask: 'project' }>, node: string): Promise<FileReply> {
    const root = findSentProject(this.context.manifest, this.context.rules);
    if (root === undefined) throw fallBack('may not get the whole project');
    const { feed, privateOmissions } = this.#open(root);
    // This reads the disk again, so the check also sees a file that has just become private.
    const reply = feed.list(request, node);
    const verdict = await privateOmissions.check(omitUnimportant(feed.omissions), node);
    if (verdict === 'pending') return { answer: 'done', isPending: true };
    if (!this.#hasAnnounced) this.#announce(feed, root);
    return reply;
  }

  /** Returns whether a path lies in a project that travels. */
  contains(path: string): boolean {
    const root = findSentProject(this.context.manifest, this.context.rules);
    return root !== undefined && contains(root, path);
  }

  /**
   * Gets the private paths that a part lacks and `.dasignore` does not list, and returns one without which the items may not run. The
   * transfer options alone send no files with the stem of an item, as in GNU parallel. @throws file system errors.
   */
  findUndecided(paths: readonly string[]): string | undefined {
    const { manifest, rules } = this.context;
    if (manifest.transfer?.when !== 'always' || paths.length === 0) return undefined;
    const root = findSentProject(manifest, rules);
    if (root === undefined) return paths[0];
    const { feed, privateOmissions } = this.#open(root);
    const important = omitUnimportant(paths.map((path) => ({ path, reason: 'private' }))).map(({ path }) => path);
    return privateOmissions.findUncovered(important, feed.omissions);
  }

  /** Returns a test for the paths of the project that the person's `.dasignore` excludes. @throws file system errors. */
  readOwnRules(): OwnRules {
    const root = findSentProject(this.context.manifest, this.context.rules);
    return root === undefined ? () => false : this.#open(root).privateOmissions.readOwnRules();
  }

  #open(root: string): { readonly feed: ProjectFeed; readonly privateOmissions: PrivateOmissions } {
    const { reading, manifest } = this.context;
    const feed = (this.#feed ??= new ProjectFeed(reading, root, resolveLinks(manifest.folder)));
    const isSecret = (path: string): boolean => this.#isSecret(path);
    this.#privateOmissions ??= new PrivateOmissions({ ...this.context, root, folder: feed.folder, isSecret });
    return { feed, privateOmissions: this.#privateOmissions };
  }

  /** Repeats what stays, once for each job, because the note about it may have appeared in an earlier job. */
  adviseOnMissing(error: string, node: string): void {
    if (this.#feed === undefined || this.#hasAdvised) return;
    const remainder = this.#describeRemainder(this.#feed);
    this.#hasAdvised = true;
    if (remainder.omissions.length > 0) this.context.note?.(formatMissingAdvice(node, error, remainder));
  }

  #announce(feed: ProjectFeed, root: string): void {
    const { manifest, manifests, note } = this.context;
    this.#hasAnnounced = true;
    if (note === undefined) return;
    const remainder = this.#describeRemainder(feed);
    // A later job gets the note only if something else stays, such as a folder that has outgrown the limit.
    const topics = ['', ...remainder.omissions.slice(0, rememberedMax).map(({ path }) => path)];
    const access = { cluster: manifest.cluster, nodes: topics.map((path) => `omits ${path}`), folders: [root] };
    if (markAnnounced(manifests, access)) note(formatProjectNote(feed.size, remainder));
  }

  #describeRemainder({ omissions, folder }: ProjectFeed): Remainder {
    const included = this.context.manifest.grants.include.map((path) => path.replace(/:rw$/, ''));
    const isIncluded = (path: string): boolean => included.some((place) => contains(place, path));
    return {
      omissions: rankOmissions(omissions).filter(({ path }) => !isIncluded(path)),
      folder,
      isSecret: (path) => this.#isSecret(path),
    };
  }

  /** A project can come from a stranger, so a link named `data` can lead to the hidden folder of a program. */
  #isSecret(path: string): boolean {
    const real = resolveLinks(path);
    if (hasSecretName(real) || (real !== path && real.includes('/.'))) return true;
    const { zone, secret, stats } = withWalker((walker) => this.context.reading.inspector.look(walker, real, true));
    return (
      zone === 'hidden' ||
      secret !== undefined ||
      (stats !== undefined && isOwnerOnly(stats)) ||
      [...this.context.rules.places.home].some((home) => contains(real, home))
    );
  }
}

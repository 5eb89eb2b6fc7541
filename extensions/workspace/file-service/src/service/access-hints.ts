import type { FallbackReason } from '@das/contracts';
import type { RemoteSettings, FileRequest } from '@das/contracts/file-protocol';
import { type NeededPath, findInclude, toDatabasePath } from '@das/path-rules';
import { resolveLinks } from '@das/private-files';
import type { AccessQuestions, QuestionContext } from './access-questions.js';
import { withWalker } from './walker.js';

type Request = Extract<FileRequest, { ask: 'explain' }>;

/** A node must fill neither the terminal nor the disk. The next job reveals further paths. */
const hintsMax = 20;
/** Further hints appear only in the closing note, which combines them. */
const shownMax = 5;

/** Tells the submitter how to permit a refused path. A node only names the path, so it can neither choose the advice nor omit a warning. */
export class AccessHints {
  /** The places that each node has named. */
  readonly #given = new Map<string, Set<string>>();
  readonly #shown = new Set<string>();
  /** The private paths that items have read, or that the person has permitted one by one. */
  readonly #read: Set<string>;
  readonly #folders: Pick<RemoteSettings, 'folder' | 'home'>;

  /** @throws file system errors. */
  constructor(
    private readonly context: QuestionContext,
    private readonly questions: AccessQuestions,
    { folder, home }: RemoteSettings,
  ) {
    const { included, allowedFile } = context.rules.places;
    this.#read = new Set([...included, ...allowedFile]);
    // The paths of a node have no links.
    this.#folders = { folder, home: resolveLinks(home) };
  }

  /** Returns whether the part can run again on the node, because an answer is pending or has arrived. @throws file system errors. */
  explain(request: Request, node: string): boolean {
    const { kind, path, revision } = request;
    const { rules, submitter } = this.context;
    const fallback = this.#findFallback(request);
    if (fallback === undefined) return kind === 'read' && revision !== undefined && revision < rules.revision;
    const include = findInclude(fallback, this.#folders, [...this.#read]);
    const needed = include && { node, ...include, isReported: submitter !== undefined && this.#shown.size < shownMax };
    if (needed === undefined || !this.#record(needed, path)) return false;
    const isAsked = revision !== undefined && this.questions.tryAsk(needed, path, () => this.#show(needed));
    if (!isAsked) this.#show(needed);
    return isAsked;
  }

  #findFallback({ kind, path }: Request): FallbackReason | undefined {
    // A refusal of the history names the folder that `--include` must open, which is not private itself.
    const refused = kind === 'read' && path.endsWith('/.git') ? `${path}/objects/pack` : path;
    const { zone, secret, stats } = withWalker((walker) => this.context.inspector.look(walker, refused, true));
    const isRefused = kind === 'write' ? zone !== 'work' : zone === 'private' && (stats ?? secret) !== undefined;
    if (!isRefused || zone === 'hidden') return undefined;
    // With the right to write, the part would still fall back, because it locks the database or leaves its journal.
    if (kind === 'write' && this.#belongsToDatabase(path)) return undefined;
    const detail = kind === 'read' && stats?.isDirectory() === true ? 'folder' : undefined;
    return { kind, path, detail, ...secret };
  }

  #belongsToDatabase(path: string): boolean {
    const database = toDatabasePath(path);
    if (database === undefined) return false;
    return withWalker((walker) => this.context.inspector.look(walker, database)).stats?.isFile() === true;
  }

  /** Returns false if the node has named too many places. */
  #record(needed: NeededPath, path: string): boolean {
    const given = this.#given.get(needed.node) ?? new Set<string>();
    // A place that an answer has opened needs a new hint if it has a file that only `--include` opens.
    const key = `${this.context.rules.revision} ${toKey(needed)}`;
    if (given.has(key)) return true;
    if (given.size >= hintsMax) return false;
    this.#given.set(needed.node, given.add(key));
    if (!needed.isWritten && needed.risk !== 'credential') this.#read.add(path);
    this.context.rules.grants.append('includes', [needed]);
    return true;
  }

  #show(needed: NeededPath): void {
    if (this.#shown.size >= shownMax || this.#shown.has(toKey(needed))) return;
    this.#shown.add(toKey(needed));
    this.context.submitter?.showHint(needed);
  }
}

const toKey = ({ place, isWritten }: NeededPath): string => `${place}${isWritten ? ':rw' : ''}`;

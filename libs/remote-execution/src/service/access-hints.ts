import type { RemoteSettings, FileReply, FileRequest } from '@das/contracts';
import { type Include, findInclude } from '../core/remote/refusals.js';
import type { GrantFolder } from '../manifests/grant-folder.js';
import type { Inspector } from './inspector.js';
import { withWalker } from './walker.js';

/** A node must fill neither the terminal nor the disk. The next job reveals further paths. */
const hintsMax = 20;

/** Records for the submitter how to permit a refused path. A node only names the path, so it can neither choose the advice nor omit a warning. */
export class AccessHints {
  /** The places that each node has named. */
  readonly #given = new Map<string, Set<string>>();

  constructor(
    private readonly inspector: Inspector,
    private readonly settings: RemoteSettings,
    private readonly grants: GrantFolder,
  ) {}

  /** @throws file system errors. */
  explain({ kind, path }: Extract<FileRequest, { ask: 'explain' }>, node: string): FileReply {
    const given = this.#given.get(node) ?? new Set<string>();
    const include = given.size < hintsMax ? this.#findInclude(kind, path) : undefined;
    if (include === undefined || given.has(kind + include.place)) return { answer: 'done' };
    this.#given.set(node, given.add(kind + include.place));
    this.grants.append('includes', [{ node, ...include }]);
    return { answer: 'done' };
  }

  #findInclude(kind: 'read' | 'write', path: string): Include | undefined {
    const { zone, secret, stats } = withWalker((walker) => this.inspector.look(walker, path, true));
    const isRefused = kind === 'write' ? zone !== 'work' : zone === 'private' && (stats ?? secret) !== undefined;
    if (!isRefused || zone === 'hidden') return undefined;
    const detail = kind === 'read' && stats?.isDirectory() === true ? 'folder' : undefined;
    return findInclude({ kind, path, detail, ...secret }, this.settings);
  }
}

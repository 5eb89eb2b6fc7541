import type { CopySettings, FileReply, FileRequest } from '@das/contracts';
import { toOneLine } from '@das/kernel';
import { explainRefusal } from '../core/copies/refusals.js';
import { shortenPath } from '../core/path-names.js';
import type { GrantFolder } from '../proofs/grant-folder.js';
import type { Inspector } from './inspector.js';
import { withWalker } from './walker.js';

/** A node must fill neither the terminal nor the disk. Its own notes and failures still name further paths. */
const hintsMax = 10;

/** Tells the submitter how to permit a refused path. A node only names the path, so it can neither choose the advice nor omit a warning. */
export class AccessHints {
  readonly #given = new Set<string>();

  constructor(
    private readonly inspector: Inspector,
    private readonly settings: CopySettings,
    private readonly grants: GrantFolder,
    private readonly note: (message: string) => void,
  ) {}

  /** @throws file system errors. */
  explain({ kind, path }: Extract<FileRequest, { ask: 'explain' }>, node: string): FileReply {
    const hint = this.#given.size < hintsMax ? this.#findHint(kind, path) : '';
    if (hint === '' || this.#given.has(hint)) return { answer: 'done' };
    this.#given.add(hint);
    const message = toOneLine(
      `${node} may not ${kind} ${JSON.stringify(shortenPath(path, this.settings.home))}. ${hint}`,
    );
    this.note(message);
    this.grants.append('hints', [message]);
    return { answer: 'done' };
  }

  #findHint(kind: 'read' | 'write', path: string): string {
    const { zone, secret, stats } = withWalker((walker) => this.inspector.look(walker, path, true));
    const isRefused = kind === 'write' ? zone !== 'work' : zone === 'private' && (stats ?? secret) !== undefined;
    if (!isRefused || zone === 'hidden') return '';
    const detail = kind === 'read' && stats?.isDirectory() === true ? 'folder' : undefined;
    return explainRefusal({ kind, path, detail, ...secret }, this.settings).hint;
  }
}

/* Import this module only when it is needed, because it loads a parser of shell text. */
import { hash } from 'node:crypto';
import { resolve } from 'node:path';
import type { Variables } from '@das/contracts';
import {
  type FileReply,
  type FileRequest,
  type RemoteSettings,
  type TransferInput,
  filePathCharsMax,
  transferPageInputs,
} from '@das/contracts/file-protocol';
import { tryOr } from '@das/kernel';
import { LRUCache } from 'lru-cache';
import { type WorkspaceManifest, explainWithheld } from '@das/local-workspaces';
import { isOwnPath, namesLoopback, listVariablePaths, selectCertainVariables } from '@das/transfer-folders';
import { FallbackError, fallBack } from '@das/path-rules';
import { type Walker, withWalker } from '../walker.js';
import { type InputContext, InputSet } from './input-set.js';
import { type CommandRenderer, type InputWord, ItemWords } from './item-words.js';
import { openOwnDisk } from './own-disk.js';
import type { OwnRules } from './private-omissions.js';
import type { ProjectSender } from './project-sender.js';

type Request = Extract<FileRequest, { ask: 'inputs' }>;

/** Number of lists whose later pages have not been requested yet. */
const openListsMax = 16;

/** Lists the files of a part for a host without a mount (ADR 30). The items come from the host, so they grant nothing. */
export class InputLister {
  readonly #lists = new LRUCache<string, readonly TransferInput[]>({ max: openListsMax });
  readonly #words: ItemWords;
  readonly #certain: Variables;
  readonly #variablePaths: readonly string[];

  constructor(
    private readonly context: InputContext,
    private readonly manifest: WorkspaceManifest,
    settings: RemoteSettings,
    private readonly tokens: readonly string[],
    private readonly project: Pick<ProjectSender, 'contains' | 'findUndecided' | 'readOwnRules'>,
  ) {
    this.#words = new ItemWords(manifest, settings.variables);
    this.#certain = selectCertainVariables(settings);
    this.#variablePaths = listVariablePaths(settings).filter(isPossiblePath);
  }

  /** Returns the page after the path `after`, so a new service can continue a list. @throws FallbackError. */
  list(
    { after, ...request }: Request,
    node: string,
    renderer: CommandRenderer,
  ): Extract<FileReply, { answer: 'inputs' }> {
    const key = hash('sha256', JSON.stringify([node, request]));
    const all = (after && this.#lists.get(key)) || this.#collect(request, node, renderer);
    const rest = all.filter(({ path }) => path > (after ?? ''));
    const hasMore = rest.length > transferPageInputs;
    this.#lists.set(key, hasMore ? rest : undefined);
    return { answer: 'inputs', inputs: rest.slice(0, transferPageInputs), hasMore };
  }

  #collect({ items, from }: Request, node: string, renderer: CommandRenderer): TransferInput[] {
    return withWalker((walker) => {
      const set = this.#createSet(node, walker);
      for (const text of this.#variablePaths) set.addFolder(text);
      for (const word of this.#words.fixed) this.#add(set, word);
      for (const [at, json] of items.entries()) {
        for (const word of this.#listWords(renderer, json, from + at + 1)) this.#add(set, word);
        this.#checkVariables(renderer.formatCommand(json, from + at + 1));
        for (const value of renderer.listValues(json).filter(isRelativePath)) set.addSiblings(value);
      }
      this.#checkOmissions(set);
      return set.list();
    });
  }

  /** No item may run without a private entry, unless the person has decided so. Only a project that travels has a `.dasignore` for that. */
  #checkOmissions(set: InputSet): void {
    const content = set.listOmittedContent();
    const outside = content.find((path) => !this.project.contains(path));
    if (outside !== undefined) set.refuse(outside);
    const undecided = this.project.findUndecided([...content, ...set.listOmittedSiblings()]);
    if (undecided !== undefined) throw new FallbackError({ kind: 'undecided', path: undecided });
  }

  /** Selects the paths that every part gets, and a folder only with its content. @throws file system errors. */
  selectNamed(paths: readonly string[], node: string): string[] {
    return withWalker((walker) => {
      const set = this.#createSet(node, walker);
      // A word that is refused sends nothing.
      for (const text of this.#variablePaths) tryOr(() => set.addFolder(text), undefined);
      for (const word of [...this.#words.fixed, ...this.#words.typed]) tryOr(() => this.#add(set, word), undefined);
      const omitted = new Set(set.listOmittedContent());
      return paths.filter((path) => set.has(path) && !omitted.has(path));
    });
  }

  /** Returns those of the paths whose changes GNU parallel would leave on the host. @throws FallbackError. */
  selectCopies(
    { items, from, paths }: Extract<FileRequest, { ask: 'sentInputs' }>,
    node: string,
    renderer: CommandRenderer,
  ): FileReply {
    const options = items
      .flatMap((json, at) => this.#listWords(renderer, json, from + at + 1))
      .filter(({ isOption }) => isOption);
    const listPaths = (mayChange: boolean): Set<string> =>
      withWalker((walker) => {
        const set = this.#createSet(node, walker);
        for (const word of options) if (word.mayChange === mayChange) this.#add(set, word);
        return new Set(set.list().map(({ path }) => path));
      });
    const sent = listPaths(false);
    const returned = listPaths(true);
    return { answer: 'sentInputs', paths: paths.filter((path) => sent.has(path) && !returned.has(path)) };
  }

  #createSet(node: string, walker: Walker): InputSet {
    let rules: OwnRules | undefined;
    const isExcluded: OwnRules = (path, named) => (rules ??= this.project.readOwnRules())(path, named);
    return new InputSet({ ...this.context, isExcluded }, node, walker, this.manifest.folder);
  }

  /** An item can be a whole command line, whose variables the job does not name. */
  #checkVariables(shellText: string): void {
    const detail = explainWithheld({ ...this.manifest, shellText }, this.#certain, this.tokens);
    if (detail !== undefined) throw fallBack(detail);
  }

  #listWords(renderer: CommandRenderer, json: string, number: number): InputWord[] {
    try {
      return this.#words.list(renderer, json, number);
    } catch {
      throw fallBack('has too many words for a search of its files');
    }
  }

  #add(set: InputSet, word: InputWord): void {
    const { text, names, isOption = false } = word;
    if (text.length > filePathCharsMax) return;
    if (isOption) return set.add(word);
    const isAbsolute = names[0] === '';
    if (namesLoopback(text) || (isAbsolute && isOwnPath(findFixedPath(word), openOwnDisk(this.context.inspector))))
      throw new FallbackError({ kind: 'elsewhere', path: text });
    if (!isAbsolute) set.add(word);
  }
}

const isPossiblePath = (text: string): boolean => /^[^\0]+$/.test(text) && text.length <= filePathCharsMax;
const isRelativePath = (text: string): boolean => isPossiblePath(text) && !text.startsWith('/');

/** Returns the part of an absolute word before its first pattern. */
function findFixedPath({ names }: InputWord): string {
  const end = names.findIndex((name) => typeof name !== 'string');
  return resolve('/', ...(names.slice(0, end < 0 ? undefined : end) as string[]));
}

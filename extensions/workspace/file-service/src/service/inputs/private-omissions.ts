import { closeSync, constants, existsSync, lstatSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { encodeExactly, ignoreFile, parseIgnoreFile } from '@das/bundles';
import { getErrorMessage, contains, getName, listAncestors } from '@das/kernel';
import { isEnvironmentName, installationMarkers, tryRead } from '@das/private-files';
import { type Omission, formatUndecidedNote, toIgnoreLine, toRelative, undecidedShownMax } from '@das/transfer-folders';
import { type AccessQuestions, isAgreement } from '../access-questions.js';
import { FallbackError } from '@das/path-rules';

export interface OmissionContext {
  /** The project, which contains the working directory `folder`. Both have no links. */
  readonly root: string;
  readonly folder: string;
  readonly questions: AccessQuestions;
  /** Selects the paths that every part gets completely, because the command or `--include` names them. */
  readonly selectNamed: (paths: readonly string[], node: string) => Promise<readonly string[]>;
  /** Returns whether a path, or the target of a link, can contain credentials. */
  readonly isSecret: (path: string) => boolean;
  /** Omitted if no person reads the notes. */
  readonly note: ((message: string) => void) | undefined;
}

/** Returns whether a line of the person excludes a path. The lines for the folder `named` and its parents do not count, because it travels anyway. */
export type OwnRules = (path: string, named?: string) => boolean;

const isFolder = (path: string): boolean => tryRead(() => lstatSync(encodeExactly(path)).isDirectory()) === true;

const isInstallation = (path: string): boolean =>
  installationMarkers.some((name) => existsSync(encodeExactly(`${path}/${name}`)));

function parseOwnRules(place: string, text: string): OwnRules {
  const parse = (lines: readonly string[]) => parseIgnoreFile(['!*', text, ...lines].join('\n'));
  const plain = parse([]);
  const overruled = new Map<string, typeof plain>();
  return (path, named = place) => {
    if (path === place || !contains(place, path)) return false;
    const typed = (isFolder(path) ? `${path}/` : path).slice(place.length + 1);
    if (!plain.ignores(typed)) return false;
    const folders = listAncestors(named).filter((one) => one !== place && contains(place, one));
    if (!overruled.has(named)) overruled.set(named, parse(folders.map((one) => `!${toIgnoreLine(one, place)}/`)));
    return overruled.get(named)!.ignores(typed);
  };
}

/** A project can come from a stranger, so its `.dasignore` can be a link to `~/.bashrc`. @throws file system errors. */
function appendWithoutLink(path: string, text: string): void {
  const file = openSync(path, constants.O_WRONLY | constants.O_APPEND | constants.O_CREAT | constants.O_NOFOLLOW);
  try {
    writeFileSync(file, text);
  } finally {
    closeSync(file);
  }
}

/**
 * Keeps hosts out of a job until the submitter has decided on each private entry that the project would lack there (ADR 30). A script that
 * reads `conf/*.yaml` would otherwise succeed with the remaining files.
 */
export class PrivateOmissions {
  /** The omissions that need no further decision. */
  readonly #settled = new Set<string>();
  #hasNoted = false;

  constructor(private readonly context: OmissionContext) {}

  /** Returns `pending` while the submitter is asked. @throws FallbackError if a decision is missing; file system errors. */
  async check(omissions: readonly Omission[], node: string): Promise<'decided' | 'pending'> {
    const undecided = await this.#listUndecided(omissions, node);
    if (undecided.length === 0) return 'decided';
    if (this.#tryAsk(undecided, node)) return 'pending';
    this.#noteUndecided(undecided);
    throw new FallbackError({ kind: 'undecided', path: undecided[0] });
  }

  async #listUndecided(omissions: readonly Omission[], node: string): Promise<string[]> {
    const unsettled = omissions.filter(({ path }) => !this.#settled.has(path));
    if (unsettled.length === 0) return [];
    const isListed = this.readOwnRules();
    const paths = unsettled.filter((one) => this.#isPrivate(one)).map(({ path }) => path);
    const unlisted = paths.filter((path) => !isListed(path));
    const named = unlisted.length > 0 ? await this.context.selectNamed(unlisted, node) : [];
    for (const path of named) this.#settled.add(path);
    // An excluded path stays excluded, but a large file can become a private one.
    const open = new Set(unlisted);
    for (const { path, reason } of unsettled) if (reason === 'ignored' && !open.has(path)) this.#settled.add(path);
    return unlisted.filter((path) => !this.#settled.has(path)).sort();
  }

  /** Returns one of these private paths on which {@link check} demands no decision, because it is not among the `omissions`, or its folder is excluded. */
  findUncovered(paths: readonly string[], omissions: readonly Omission[]): string | undefined {
    const covered = new Set(omissions.filter((one) => this.#isPrivate(one)).map(({ path }) => path));
    const isListed = this.readOwnRules();
    return paths.find((path) => !covered.has(path) || isListed(path));
  }

  /** The default rules exclude environment files, and folders with such names, which are often virtual environments. */
  #isPrivate({ path, reason }: Omission): boolean {
    if (reason === 'link') return this.context.isSecret(path);
    if (reason !== 'ignored') return reason === 'private' || reason === 'closed';
    return isEnvironmentName(getName(path)) && !isInstallation(path);
  }

  /** The default rules are no decision, so `!*` cancels them. */
  readOwnRules(): OwnRules {
    const { root, folder } = this.context;
    const places = listAncestors(folder).filter((place) => contains(root, place));
    const tests = places.map((place) => {
      const text = tryRead(() => readFileSync(encodeExactly(`${place}/${ignoreFile}`), 'utf8'));
      return text === undefined ? () => false : parseOwnRules(place, text);
    });
    return (path, named) => tests.some((excludes) => excludes(path, named));
  }

  /** The submitter cannot agree to a list that the question does not show. */
  #tryAsk(paths: readonly string[], node: string): boolean {
    if (paths.length > undecidedShownMax) return false;
    const omitted = paths.map((path) => toRelative(path, this.context.folder));
    return this.context.questions.tryAskOmission({ node, omitted }, (answer) => {
      if (answer === 'no') this.#noteUndecided(paths);
      if (isAgreement(answer)) for (const path of paths) this.#settled.add(path);
      if (answer === 'always') this.#save(paths);
    });
  }

  #save(paths: readonly string[]): void {
    const { root, note } = this.context;
    const file = `${root}/${ignoreFile}`;
    try {
      const separator = /[^\n]$/.test(tryRead(() => readFileSync(file, 'utf8')) ?? '') ? '\n' : '';
      const lines = paths.map((path) => `${toIgnoreLine(path, root)}\n`);
      appendWithoutLink(file, separator + lines.join(''));
    } catch (error) {
      note?.(`your answer holds only for this job, because ${file} cannot be written: ${getErrorMessage(error)}`);
    }
  }

  #noteUndecided(paths: readonly string[]): void {
    const { root, folder, note } = this.context;
    if (!this.#hasNoted) note?.(formatUndecidedNote(paths, root, folder));
    this.#hasNoted = true;
  }
}

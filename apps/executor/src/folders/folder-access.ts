import { constants, existsSync } from 'node:fs';
import { access, lstat, mkdir, open, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import process from 'node:process';
import { type FolderRefusal, type FolderRequest, annotateOption } from '@das/contracts';
import { getErrorMessage, toDescriptorPath } from '@das/kernel';
import {
  type JobFolders,
  type ShownFolder,
  isInsideFolder,
  listOutermost,
  openExactly,
  resolveLinks,
} from '@das/sandbox';
import { NodeIncompatibleError } from '@das/workers';
import {
  type FolderRules,
  type WantedFolder,
  findOldSandbox,
  findRefusal,
  findUnsafeMount,
  isMounted,
} from './folder-rules.js';

/** Decides which folders of this node a job gets for `--read` and `--write`. */
export class FolderAccess {
  private constructor(
    private readonly rules: FolderRules,
    private readonly home: string,
    private readonly listPrivate: () => Promise<string[]>,
  ) {}

  /**
   * The paths of `rules` may contain links. Links to permitted folders are followed only now, so that no job can redirect them.
   * `home` is the home folder of the node's user. `listPrivate` returns more hidden places, which can change while the node runs.
   */
  static async open(rules: FolderRules, home: string, listPrivate: () => Promise<string[]>): Promise<FolderAccess> {
    const [read, write] = await Promise.all([resolveAll(rules.read), resolveAll(rules.write)]);
    return new FolderAccess({ ...rules, read, write }, home, listPrivate);
  }

  /** Returns why this node refuses the request, or undefined if it permits it. Changes nothing. @throws NotStartedError. */
  async check(request: FolderRequest): Promise<FolderRefusal | undefined> {
    return (await this.#examine(request)).refusal;
  }

  /** Like {@link check} for one path to read, which does not have to exist. */
  async checkRules(as: string): Promise<FolderRefusal | undefined> {
    const hidden = await resolveAll(await this.#listHidden());
    return findRefusal({ field: 'read', as, path: await resolveLinks(as) }, { ...this.rules, hidden });
  }

  /**
   * Returns the folders for a new worker of a job. Creates the writable ones that are missing.
   * @throws NodeIncompatibleError if this node refuses the request; NotStartedError.
   */
  async grant(job: string, request: FolderRequest): Promise<JobFolders> {
    const { wanted, hidden, refusal } = await this.#examine(request);
    if (refusal !== undefined) throw toError(refusal);
    const writable = wanted.flatMap(({ field, path }) => (field === 'write' ? [path] : []));
    const isWritable = (path: string): boolean => writable.some((folder) => isInsideFolder(path, folder));
    const inner = listOutermost(hidden.filter((place) => wanted.some(({ path }) => isInsideFolder(place, path))));
    // The workers of a node that runs as root have different users.
    for (const path of writable) await createFolder(path, process.getuid?.() === 0 ? 0o1777 : undefined);
    // Otherwise the job could create them, for example with its own ~/.ssh/authorized_keys.
    for (const path of inner.filter(isWritable)) await createFolder(path, 0o700);
    // A mount cannot be renamed. Otherwise a job could move a hidden place to a path that the next job sees.
    const pinned = inner.flatMap(listParents).filter(isWritable);
    const toShown = (path: string): ShownFolder => ({ path, isWritable: isWritable(path) });
    const outermost = [...listOutermost(wanted.map(({ path }) => path)), ...listOutermost(writable)];
    // A job could redirect a mount within another one.
    const paths = [...outermost.filter((path) => !isMounted(this.rules, path, isWritable(path))), ...pinned];
    const existing = inner.filter((path) => existsSync(path));
    return {
      job,
      home: this.home,
      shown: [...new Set(paths)].map(toShown),
      hidden: await Promise.all(existing.map(async (path) => ({ path, isFolder: (await stat(path)).isDirectory() }))),
      requested: wanted.map(({ as, path }) => ({ ...toShown(path), as })),
    };
  }

  async #examine({ read = [], write = [] }: FolderRequest) {
    const paths = { read, write };
    const given = (['read', 'write'] as const).flatMap((field) => paths[field].map((as) => ({ field, as })));
    const wanted = await Promise.all(given.map(async (one) => ({ ...one, path: await resolveLinks(one.as) })));
    const places = await this.#listHidden();
    const hidden = await resolveAll(places);
    for (const one of wanted) {
      const refusal =
        findRefusal(one, { ...this.rules, hidden }, wanted) ??
        findOldSandbox(one, this.rules) ??
        (await checkAccess(one)) ??
        (await this.#checkLinks(one, places));
      if (refusal !== undefined) return { wanted, hidden, refusal };
    }
    return { wanted, hidden, refusal: findUnsafeMount(wanted, this.rules) };
  }

  async #listHidden(): Promise<string[]> {
    return [...this.rules.hidden, ...(await this.listPrivate())];
  }

  /** A job that replaces a link to a hidden place would reveal the target to the next job. */
  async #checkLinks({ field, as, path }: WantedFolder, places: readonly string[]): Promise<FolderRefusal | undefined> {
    if (field === 'read') return undefined;
    for (const part of places.flatMap((place) => [place, ...listParents(place)])) {
      const isLink = (await lstat(part).catch(() => undefined))?.isSymbolicLink() === true;
      if (!isLink || !isInsideFolder(await resolveLinks(dirname(part)), path)) continue;
      const message = `${as} contains the link ${part}, which leads to files that are always hidden`;
      return { field, message, hint: `name the folders or files in ${as} that the job needs` };
    }
    return undefined;
  }
}

const resolveAll = (paths: readonly string[]): Promise<string[]> => Promise.all(paths.map(resolveLinks));

const listParents = (path: string): string[] =>
  dirname(path) === '/' ? [] : [dirname(path), ...listParents(dirname(path))];

const toError = ({ message, hint, annotations }: Omit<FolderRefusal, 'field'>): NodeIncompatibleError =>
  new NodeIncompatibleError('NODE_NONE_FITS', message, hint).annotate(annotations);

/** Checks that the node's user can read a path, or can write or create it. */
async function checkAccess({ field, as, path }: WantedFolder): Promise<FolderRefusal | undefined> {
  const nearest = field === 'read' ? path : ([path, ...listParents(path)].find((one) => existsSync(one)) ?? '/');
  try {
    await access(nearest, field === 'read' ? constants.R_OK : constants.W_OK);
    const facts = await stat(nearest);
    if (facts.isDirectory() || (facts.isFile() && nearest === path)) return undefined;
    return { field, message: `${as} is neither a folder nor a regular file`, hint: 'name a folder' };
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    return code === 'ENOENT' || code === 'ENOTDIR'
      ? {
          field,
          message: `${as} does not exist`,
          hint: 'correct the path, or send the files with --include',
          annotations: [annotateOption('include')],
        }
      : {
          field,
          message: `the user of the node cannot ${field} ${as} (${code})`,
          hint: 'change the permissions, or name another folder',
        };
  }
}

/** Creates a missing folder and its parents without following a link. @throws NodeIncompatibleError. */
async function createFolder(path: string, mode: number | undefined): Promise<void> {
  if (existsSync(path)) return;
  await createFolder(dirname(path), undefined);
  try {
    const parent = await openExactly(dirname(path));
    await createChild(join(toDescriptorPath(parent.fd), basename(path)), mode).finally(() => parent.close());
  } catch (error) {
    // Another worker may have been faster.
    if ((error as NodeJS.ErrnoException).code === 'EEXIST' && existsSync(path)) return;
    throw toError({ message: `${path} cannot be created: ${getErrorMessage(error)}`, hint: 'create it on the node' });
  }
}

async function createChild(path: string, mode: number | undefined): Promise<void> {
  await mkdir(path, { mode });
  if (mode === undefined) return;
  // The umask has removed a part of the mode.
  const folder = await open(path, constants.O_DIRECTORY | constants.O_NOFOLLOW);
  await folder.chmod(mode).finally(() => folder.close());
}

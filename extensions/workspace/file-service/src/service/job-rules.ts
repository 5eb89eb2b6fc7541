import type { BigIntStats } from 'node:fs';
import { join, resolve } from 'node:path';
import { tryOr, getParent, listAncestors, listNamesBelow } from '@das/kernel';
import { yieldTurn } from '@das/platform/basics';
import {
  type Words,
  type WorkspaceManifest,
  type GrantFolder,
  type StoredItem,
  type ManifestFolder,
  JobWords,
  toWorkspaceId,
} from '@das/local-workspaces';
import {
  type AllowedPlace,
  type PathRules,
  type Role,
  type FixedPathsByRole,
  type PathsByRole,
  roles,
  findPlaces,
  findWordPlaces,
} from '@das/path-rules';
import { findLinkedFiles, toInodeKey } from '@das/private-files';

/** A line of the files `granted` and `places`. */
type Granted = PathsByRole & {
  readonly changing?: string;
  /** A new name outside the work folders, which is work from now on, or no longer. */
  readonly claimed?: string;
  readonly released?: string;
};

/** Limits the memory for the new names that nodes use outside the work folders. */
const claimsMax = 500_000;

/** Each changing folder restarts the workers on all remote nodes. Beyond this number, all software counts as changing. */
const changingMax = 16;

/** Other tasks of the process run after this much of the file `items` (bytes). It exceeds the longest line. */
const batchBytes = 1024 * 1024;

/**
 * The places of one job. The fixed ones are resolved before the first node can write, and are stored. So no marker file of a node
 * changes them, even after a restart of the service. All methods throw file system errors.
 */
export class JobRules {
  readonly #places = Object.fromEntries(roles.map((role) => [role, new Set()])) as Record<Role, Set<string>>;
  readonly #credentialInodes: ReadonlySet<string>;
  readonly #claimed = new Set<string>();
  /** Items change this software, so answers about it hold for one part. */
  readonly #changing = new Set<string>();
  readonly #words: JobWords;
  #itemBytes = 0;
  #claims = 0;
  #revision: number;

  private constructor(
    private readonly manifest: WorkspaceManifest,
    readonly grants: GrantFolder,
    private readonly fixed: FixedPathsByRole,
    granted: readonly Granted[],
    revisions: readonly Granted[],
  ) {
    this.#revision = revisions.length;
    this.#words = new JobWords(manifest);
    for (const line of [fixed, ...granted, ...revisions]) this.#apply(line);
    this.#credentialInodes = findLinkedFiles([...this.#places.sealed, ...this.#places.credential]);
  }

  static async open(manifest: WorkspaceManifest, manifests: ManifestFolder): Promise<JobRules> {
    const grants = manifests.getGrants(toWorkspaceId(manifest.key));
    const granted = grants.read<Granted>('granted').values;
    const [stored, ...revisions] = grants.read<PathsByRole>('places').values;
    const fixed = stored ?? (await findPlaces(manifest, manifests.home));
    if (stored === undefined) grants.append('places', [fixed], true);
    const rules = new JobRules(manifest, grants, fixed, granted, revisions);
    while (rules.#grantBatch()) await yieldTurn();
    return rules;
  }

  get places(): PathRules {
    return this.#places;
  }

  /** Grows whenever answers that nodes keep for the whole job become outdated. */
  get revision(): number {
    return this.#revision;
  }

  /** The project, if the job has one. */
  get root(): string | undefined {
    return this.fixed.root;
  }

  /** The project, or the folder of a job that has none. */
  get project(): string {
    return this.fixed.root ?? resolve(this.manifest.folder);
  }

  /** The places for the note to the person. A folder stands for the paths of all items in it. */
  get workFolders(): string[] {
    const { project = [], work = [] } = this.fixed;
    const ofItems = [...this.#places.work].filter((path) => !work.includes(path));
    const folders = ofItems.map((path) => (this.#places.fresh.has(getParent(path)) ? getParent(path) : path));
    return [...new Set([...project, ...work, ...folders])];
  }

  /** Returns whether a file is a hard link to a file in a place with credentials. */
  isLinkedCredential(stats: BigIntStats): boolean {
    return stats.nlink > 1 && this.#credentialInodes.has(toInodeKey(stats));
  }

  /** Adds the places of the items that the client has stored since the last call. */
  grantNewItems(): void {
    while (this.#grantBatch());
  }

  /** Returns false if no item was left. */
  #grantBatch(): boolean {
    const { values, end } = this.grants.read<StoredItem>('items', this.#itemBytes, batchBytes);
    if (end === this.#itemBytes) return false;
    const toWords = (item: StoredItem): Words[] =>
      typeof item === 'string'
        ? [{ varying: [item] }]
        : tryOr(() => this.#words.fill(JSON.parse(item[1]), item[0]), []);
    this.#apply(findWordPlaces(values.flatMap(toWords), this.manifest.folder, this.fixed));
    this.#itemBytes = end;
    return true;
  }

  /** Returns whether a path needs no claim. */
  staysWork(path: string): boolean {
    const { work, project } = this.#places;
    return listAncestors(path).some((one) => work.has(one) || project.has(one));
  }

  /** Keeps a missing path of the work in the work after its creation. `freeIn` exists above it. Beyond a limit, it does nothing. */
  claim(path: string, freeIn: string): void {
    if (++this.#claims <= claimsMax) this.#store({ claimed: join(freeIn, listNamesBelow(freeIn, path)[0]!) });
  }

  /** Ends the claims on these paths, or on folders above them, whose names are free. The person can use such a name later. */
  release(paths: readonly string[], isFree: (path: string) => boolean): void {
    const claims = new Set(paths.flatMap((path) => listAncestors(path).filter((one) => this.#claimed.has(one))));
    for (const released of claims) if (isFree(released)) this.#store({ released });
  }

  /** Lets the answers about the folders of these paths hold for one part. */
  markChanging(paths: readonly string[]): void {
    for (const path of paths)
      if (!this.isChanging(path)) this.#revise({ changing: this.#changing.size < changingMax ? getParent(path) : '/' });
  }

  /** Opens a place for the rest of the job. Only an answer of the submitter may cause this call. */
  allow({ role, path }: AllowedPlace): void {
    this.#revise({ [role]: [path] });
  }

  isChanging(path: string): boolean {
    return this.#changing.size > 0 && listAncestors(path).some((folder) => this.#changing.has(folder));
  }

  #revise(line: Granted): void {
    this.#store(line, 'places');
    this.#revision += 1;
  }

  /** A resubmission inherits only the file `granted`. */
  #store(line: Granted, file: 'granted' | 'places' = 'granted'): void {
    this.grants.append(file, [line]);
    this.#apply(line);
  }

  #apply(line: Granted): void {
    for (const role of roles) for (const path of line[role] ?? []) this.#places[role].add(path);
    for (const names of [this.#claimed, this.#places.work]) {
      if (line.claimed !== undefined) names.add(line.claimed);
      if (line.released !== undefined) names.delete(line.released);
    }
    if (line.changing !== undefined) this.#changing.add(line.changing);
  }
}

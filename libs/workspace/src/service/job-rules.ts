import { type BigIntStats, lstatSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { yieldTurn } from '@das/platform/basics';
import { type PathRules, type Role, roles } from '../core/copies/zones.js';
import { getParent, listAncestors, listNamesBelow } from '../core/path-names.js';
import type { Proof } from '../core/proof.js';
import { type Places, findItemPlaces, findPlaces } from '../machine/read-path-rules.js';
import { tryRead } from '../machine/try-read.js';
import { LinkResolver } from '../machine/resolve-links.js';
import type { GrantFolder } from '../proofs/grant-folder.js';
import { type ProofFolder, toWorkspaceId } from '../proofs/proof-folder.js';

/** A line of the file `granted`. `itemBytes`: so much of the file `items` is resolved. `since`: see {@link LinkResolver}. */
type Granted = Places & {
  readonly itemBytes?: number;
  readonly since?: number;
  /** A new name outside the work folders, which is work from now on, or no longer. */
  readonly claimed?: string;
  readonly released?: string;
};

/** Limits the memory for the new names that nodes use outside the work folders. */
const claimsMax = 500_000;

/** Each changing folder restarts the workers on all copies. Beyond this number, all software counts as changing. */
const changingMax = 16;

/** Other tasks of the process run after this much of the file `items` (bytes). It exceeds the longest line. */
const batchBytes = 256 * 1024;

export const toInodeKey = ({ dev, ino }: BigIntStats): string => `${dev}:${ino}`;

/**
 * The places of one job. They are resolved before the first node can write, and are stored. So no link, rename or marker file of a node
 * changes them, even after a restart of the service. All methods throw file system errors.
 */
export class JobRules {
  readonly #places = Object.fromEntries(roles.map((role) => [role, new Set()])) as Record<Role, Set<string>>;
  readonly #credentialInodes: ReadonlySet<string>;
  readonly #claimed = new Set<string>();
  #itemBytes = 0;
  #since: number | undefined;
  #claims = 0;

  private constructor(
    private readonly folder: string,
    readonly grants: GrantFolder,
    private readonly fixed: Places,
    granted: readonly Granted[],
  ) {
    for (const line of [fixed, ...granted]) this.#apply(line);
    this.#credentialInodes = findLinkedFiles([...this.#places.sealed, ...this.#places.credential]);
  }

  static async open(proof: Proof, proofs: ProofFolder): Promise<JobRules> {
    const grants = proofs.getGrants(toWorkspaceId(proof.key));
    const granted = grants.read<Granted>('granted').values;
    const since = granted.find((line) => line.since !== undefined)?.since;
    const [stored, ...changing] = grants.read<Places>('places').values;
    const fixed = stored ?? (await findPlaces(proof, proofs.home, new LinkResolver(since)));
    if (stored === undefined) grants.append('places', [fixed], true);
    const rules = new JobRules(proof.folder, grants, fixed, [...granted, ...changing]);
    while (rules.#grantBatch()) await yieldTurn();
    if (since === undefined) rules.#store({ since: grants.append('granted', []) });
    return rules;
  }

  get places(): PathRules {
    return this.#places;
  }

  /** The places for the note to the person. */
  get workFolders(): string[] {
    const { project, writable, work } = this.#places;
    return [...new Set([...project, ...writable, ...work])];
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
    const { values, end } = this.grants.read<string>('items', this.#itemBytes, batchBytes);
    if (end === this.#itemBytes) return false;
    this.#store({ ...findItemPlaces(values, this.folder, this.fixed, new LinkResolver(this.#since)), itemBytes: end });
    return true;
  }

  /** Keeps a missing path of the work in the work after its creation. `freeIn` exists above it. Beyond a limit, it does nothing. */
  claim(path: string, freeIn: string): void {
    const { fresh, work, project, writable } = this.#places;
    const isKept = (one: string): boolean => work.has(one) || project.has(one) || writable.has(one);
    if (fresh.has(freeIn) && !listAncestors(path).some(isKept) && ++this.#claims <= claimsMax)
      this.#store({ claimed: join(freeIn, listNamesBelow(freeIn, path)[0]!) });
  }

  /** Ends the claims on these paths, or on folders above them, whose names are free. The person can use such a name later. */
  release(paths: readonly string[], isFree: (path: string) => boolean): void {
    const claims = new Set(paths.flatMap((path) => listAncestors(path).filter((one) => this.#claimed.has(one))));
    for (const released of claims) if (isFree(released)) this.#store({ released });
  }

  /** Lets the answers about the folders of these paths hold for one part. Returns a number that grows with each such folder. */
  markChanging(paths: readonly string[]): number {
    const { changing } = this.#places;
    for (const path of paths)
      if (!listAncestors(path).some((folder) => changing.has(folder)))
        this.#store({ changing: [changing.size < changingMax ? getParent(path) : '/'] }, 'places');
    return changing.size;
  }

  /** A retry inherits only the file `granted`. */
  #store(line: Granted, file: 'granted' | 'places' = 'granted'): void {
    this.grants.append(file, [line], line.since !== undefined);
    this.#apply(line);
  }

  #apply(line: Granted): void {
    for (const role of roles) for (const path of line[role] ?? []) this.#places[role].add(path);
    for (const names of [this.#claimed, this.#places.work]) {
      if (line.claimed !== undefined) names.add(line.claimed);
      if (line.released !== undefined) names.delete(line.released);
    }
    this.#itemBytes = line.itemBytes ?? this.#itemBytes;
    this.#since ??= line.since;
  }
}

export function findLinkedFiles(places: readonly string[]): Set<string> {
  const linked = places
    .flatMap((place) => [place, ...(tryRead(() => readdirSync(place)) ?? []).map((name) => join(place, name))])
    .flatMap((path) => tryRead(() => lstatSync(path, { bigint: true, throwIfNoEntry: false })) ?? [])
    .filter((stats) => stats.isFile() && stats.nlink > 1);
  return new Set(linked.map(toInodeKey));
}

import { relative } from 'node:path';
import type { PathFacts } from '@das/contracts/file-protocol';
import { contains, listAncestors } from '@das/kernel';
import { isNeverWritable } from '@das/path-rules';
import { hasSecretName, isOwnerOnly } from '@das/private-files';
import type { InputWord } from './item-words.js';

/** Says which private entries the person has chosen to send by naming the folder `named`. */
export interface Reach {
  readonly named: string;
  /** The entries that only their owner can read. */
  readonly hasClosed: boolean;
  /** The entries with the names of credentials, as in `--include .docker`. */
  readonly hasSecretNames: boolean;
}

/** Recognizes the private entries that a word reaches without naming them: by a folder, a pattern or a link (ADR 30). */
export class PrivateEntries {
  /** `folder` is the working directory. */
  constructor(
    private readonly folder: string,
    private readonly describe: (path: string) => PathFacts,
    private readonly isHostResult: (path: string) => boolean,
  ) {}

  /** The mode of the named folder permits nothing, because an item can set it. `--return` and a pattern choose no file. */
  findReach(named: string, { isOption, mayChange, names }: InputWord): Reach {
    return {
      named,
      hasClosed: isOption === true && mayChange !== true && names.every((name) => typeof name === 'string'),
      hasSecretNames: hasSecretName(relative(this.folder, named)),
    };
  }

  /** A link can lead into a private folder, so each folder counts through which the person has not gone. */
  isPrivate(path: string, { named, hasClosed, hasSecretNames }: Reach): boolean {
    const { zone } = this.describe(path);
    if (zone === 'hidden' || zone === 'private') return true;
    if (zone === 'software') return false;
    // The person has chosen only the content of the named folder, and a pattern can leave it by `..`.
    const isContent = contains(named, path);
    if (!(isContent && hasSecretNames) && hasSecretName(relative(this.folder, path))) return true;
    if (isContent && hasClosed) return false;
    const isUnchosen = (place: string): boolean => !contains(place, named) && !contains(place, this.folder);
    return listAncestors(path).some((place) => isUnchosen(place) && this.#isClosed(place));
  }

  /** Outside the work, the zone already follows from the mode. */
  #isClosed(path: string): boolean {
    const { zone, entry } = this.describe(path);
    return (
      entry !== undefined &&
      (zone === 'work' || isNeverWritable(path)) &&
      isOwnerOnly(entry) &&
      !this.isHostResult(path)
    );
  }
}

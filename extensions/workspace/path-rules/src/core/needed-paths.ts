/* The private paths that nodes have needed, and the answers of the submitter (ADR 29). */
import { contains } from '@das/kernel';
import type { Include } from './fallbacks.js';
import type { Role } from './zones.js';

/** A line of the file `includes`: a refused access, with the node that has tried it. */
export interface NeededPath extends Include {
  readonly node: string;
  /** The file service has shown the hint at once. */
  readonly isReported?: boolean;
  /** The person has allowed the place, so this line cancels the earlier ones about it. */
  readonly isAllowed?: true;
}

/** A place that an answer opens for reading. Its path is never resolved, so a link cannot redirect it. */
export interface AllowedPlace {
  readonly role: Extract<Role, 'allowedFile' | 'allowedFolder'>;
  readonly path: string;
}

/** A longer name could push the beginning of a question out of sight. */
const shownCharsMax = 200;

/** Returns whether a terminal shows each character of a name, so that the person can distinguish it from other names. */
export const isLegible = (name: string): boolean =>
  name.length <= shownCharsMax && !/[\p{C}\p{Default_Ignorable_Code_Point}]|(?! )\p{Z}/u.test(name);

function replaces(later: NeededPath, { path, isWritten, risk }: NeededPath): boolean {
  if (path === undefined || later.path === undefined || isWritten || risk === 'credential') return false;
  return later.path === path ? later.isAllowed === true : later.risk !== 'credential' && contains(later.path, path);
}

/** Returns the lines that still need a hint. An answer replaces the earlier reads of its place, and a folder replaces its files. */
export const selectUnresolved = (lines: readonly NeededPath[]): NeededPath[] =>
  lines.filter((line, at) => !line.isAllowed && !lines.slice(at + 1).some((later) => replaces(later, line)));

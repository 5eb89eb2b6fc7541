import type { NodeId } from '@das/kernel';

/** Returns the number of voters that form a majority. */
export const calculateMajority = (voters: readonly NodeId[]): number => Math.floor(voters.length / 2) + 1;

/** Returns the same hash for the same set of voters in any order (FNV-1a, 32 bits). It detects mistakes, not forgeries. */
export function hashVoters(voters: readonly NodeId[]): string {
  let hash = 0x811c9dc5;
  for (const char of [...voters].sort().join(',')) {
    hash = Math.imul(hash ^ char.charCodeAt(0), 0x01000193) >>> 0;
  }
  return hash.toString(16).padStart(8, '0');
}

/** Returns warnings about a list of voters that is valid but not advisable. */
export function checkVoters(voters: readonly NodeId[], self: NodeId): string[] {
  const warnings: string[] = [];
  if (voters.length % 2 === 0) {
    const few = voters.length / 2 - 1;
    warnings.push(
      `an even number of voters (${voters.length}) tolerates the loss of ${few}, the same as ${voters.length - 1}; add or remove one`,
    );
  }
  if (!voters.includes(self))
    warnings.push(`${self} is not one of the voters (${voters.join(', ')}), so it never leads`);
  return warnings;
}

const release = '0.5.0';
// oxlint-disable-next-line no-restricted-globals -- The loader of the bundles sets the commit, so a new commit changes no compiled file.
const { dasCommit } = globalThis as { dasCommit?: string };

/** Version of the software, such as `0.3.0+1a2b3c4d`. It has no commit if the build had no git repository. */
export const softwareVersion = dasCommit ? `${release}+${dasCommit}` : release;

/**
 * Returns whether nodes of two versions can work together: each release works with the previous one. A release is a major and a minor
 * number. The first release of a major number follows every release of the major number before it. An invalid version fits no other.
 * Neither does one before 0.3.0, whose messages have other fields (ADR 19).
 */
export function areVersionsCompatible(one: string, other: string): boolean {
  const parse = (version: string) => /^(\d+)\.(\d+)\./.exec(version)?.slice(1).map(Number) ?? [];
  const follows = ([major = NaN, minor = NaN]: number[], [oldMajor = NaN, oldMinor = NaN]: number[]): boolean => {
    if (oldMajor === 0 && oldMinor < 3) return false;
    return major === oldMajor ? [0, 1].includes(minor - oldMinor) : major === oldMajor + 1 && minor === 0;
  };
  return follows(parse(one), parse(other)) || follows(parse(other), parse(one));
}

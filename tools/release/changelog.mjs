// Reads and changes CHANGELOG.md. A release only moves its lines, and generates none.

const unreleased = 'Unreleased';

/** Returns the text below the heading `## NAME`, or an empty string if there is none. `name` is a version or `Unreleased`. */
export function readSection(changelog, name) {
  const sections = changelog.split(/^## /m).slice(1);
  const section = sections.find((text) => text.split(/\s/, 1)[0] === name);
  return section?.replace(/^.*/, '').trim() ?? '';
}

/** Returns the notes of a version. Before its release, they are the unreleased lines. */
export const readNotes = (changelog, version) => readSection(changelog, version) || readSection(changelog, unreleased);

/**
 * Returns the changelog with the unreleased lines under the heading of `version`, and with an empty section for the next lines.
 * Throws if there are no such lines, or if the version is already released.
 */
export function addRelease(changelog, version, date) {
  if (readSection(changelog, version) !== '') {
    throw new Error(`CHANGELOG.md already has the version ${version}. Choose a higher version.`);
  }
  if (readSection(changelog, unreleased) === '') {
    throw new Error(`CHANGELOG.md has no lines under "## ${unreleased}". Describe the changes there, and commit them.`);
  }
  return changelog.replace(new RegExp(`^## ${unreleased}$`, 'm'), `$&\n\n## ${version} - ${date}`);
}

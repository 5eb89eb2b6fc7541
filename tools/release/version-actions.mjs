// Tells `nx release` where the version of a project is written. It replaces the plugin @nx/js, which would add Babel to each clone.
import { posix } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { VersionActions } from 'nx/release';
import { addRelease } from './changelog.mjs';
import { recordFolder } from './record-folder.mjs';

const changeJson = (change) => (text) => {
  const value = JSON.parse(text);
  change(value);
  return `${JSON.stringify(value, null, 2)}\n`;
};

/** Returns the files that can contain the version of the project in the folder `root`, each with a function that changes its text. */
function listChanges(root, version) {
  const locate = (file) => posix.join(root, file);
  const setInLock = (lock) => {
    lock.packages[root === '.' ? '' : root].version = version;
    if (root === '.') lock.version = version;
  };
  return [
    [locate('package.json'), changeJson((manifest) => (manifest.version = version))],
    [
      locate('libs/foundation/contracts/src/nodes/version.ts'),
      (text) => text.replace(/(?<=const release = ')[^']+/, version),
    ],
    [locate('sdk/python/pyproject.toml'), (text) => text.replace(/(?<=^version = ")[^"]+/m, version)],
    [locate('infra/helm/das-node/Chart.yaml'), (text) => text.replace(/(?<=^version: ')[^']+/m, version)],
    [locate('CHANGELOG.md'), (text) => addRelease(text, version, new Date().toISOString().slice(0, 10))],
    ['package-lock.json', changeJson(setInLock)],
  ];
}

/** Adds the files of record.mjs to the commit of the release. A dry run has none. An earlier record of the same migrations is kept. */
function addRecord(tree, version) {
  const folder = `e2e/releases/${version}`;
  const names = tree.children(recordFolder);
  const readMigrations = (record) => JSON.parse(tree.read(`${record}/migrations.json`, 'utf8'));
  if (!tree.exists(folder)) {
    for (const name of names) tree.write(`${folder}/${name}`, tree.read(`${recordFolder}/${name}`));
  } else if (names.length > 0 && !isDeepStrictEqual(readMigrations(folder), readMigrations(recordFolder))) {
    throw new Error(`${folder} has other migrations than this build. If ${version} was never published, remove it.`);
  }
}

/** Nx creates one instance for each of the `release.projects` in nx.json. It writes the files only after all instances have succeeded. */
export default class WorkspaceVersionActions extends VersionActions {
  validManifestFilenames = ['package.json'];

  async readCurrentVersionFromSourceManifest(tree) {
    const manifestPath = posix.join(this.projectGraphNode.data.root, 'package.json');
    return { manifestPath, currentVersion: JSON.parse(tree.read(manifestPath, 'utf8')).version };
  }

  async updateProjectVersion(tree, version) {
    const changes = listChanges(this.projectGraphNode.data.root, version).filter(([file]) => tree.exists(file));
    for (const [file, change] of changes) tree.write(file, change(tree.read(file, 'utf8')));
    if (this.projectGraphNode.data.root === '.') addRecord(tree, version);
    return changes.map(([file]) => `Wrote ${version} to ${file}`);
  }

  // Projects depend on each other with the range `*`, so no dependency changes.
  async readCurrentVersionOfDependency() {
    return { currentVersion: null, dependencyCollection: null };
  }

  async updateProjectDependencies() {
    return [];
  }
}

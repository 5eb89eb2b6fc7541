// Converts the tables of boundaries.mjs to rules of dependency-cruiser.
import { extendedProjects, folders, inTests, page, projects, findGroup, groups, libraries } from '../boundaries.mjs';

/** Matches the paths of tests, their fixtures and the contract suites. */
export const testPath = String.raw`\.(?:spec|contract)\.ts$|/testing/`;

const forbid = (name, comment, from, to) => ({ name, comment, severity: 'error', from, to });
const formatNames = (names) => names.join(', ') || 'nothing';

/** Returns the rules that limit the files `from` of a project to this project and to the packages in `allowed`. */
function limitImports(project, from, { das, npm, node, testing, extended }) {
  const packages = [...das.map((name) => `@das/${name}`), ...npm];
  const pathNot = [project, extended, ...packages.map((name) => `node_modules/${name.replace('/*', '')}`)]
    .filter(Boolean)
    .map((folder) => `^${folder}/`);
  const comment = `This code may import: ${formatNames(packages)}. See tools/boundaries.mjs.`;
  return [
    forbid('packages', comment, from, { pathNot, dependencyTypesNot: ['core'] }),
    !node && forbid('built-ins', 'This code does no I/O.', from, { dependencyTypes: ['core'] }),
    !testing && forbid('fixtures', 'Only tests and the simulator may use fixtures.', from, { path: '/testing[/.]' }),
  ].filter(Boolean);
}

function limitProject([project, allowed]) {
  const from = { path: `^${project}/src/`, pathNot: testPath };
  return limitImports(project, from, allowed);
}

/** This rule does not read the table of projects, so an entry there cannot turn the direction of the groups around. */
function limitGroup([group, below]) {
  const members = Object.keys(projects).filter((project) => findGroup(project) === group);
  const closed = Object.keys(libraries).filter((name) => ![group, ...below].includes(findGroup(libraries[name])));
  return forbid(
    'groups',
    `The group ${group} may import these groups: ${formatNames(below)}. See docs/internals/architecture.md.`,
    { path: members.map((project) => `^${project}/src/`), pathNot: testPath },
    { path: `^node_modules/@das/(?:${closed.join('|')})/` },
  );
}

/** A core may take types from each library of its project, but values only from `kernel`, `contracts` and the entry `/core` of a library. */
function limitCore([project, { das }]) {
  const from = { path: `^${project}/src/core/`, pathNot: testPath };
  const values = {
    path: '^node_modules/@das/(?!kernel/|contracts/|[^/]+/dist/core/)',
    dependencyTypesNot: ['type-only'],
  };
  return [
    ...limitImports(project, from, { das, npm: [] }),
    forbid('core-values', 'A core may import only types from this library.', from, values),
    forbid('core-loads', 'A core must not load modules.', from, { dynamic: true }),
  ];
}

const limitFolders = ([project, table]) =>
  Object.entries(table).map(([folder, allowed]) =>
    forbid(
      'folders',
      `${project}/src/${folder} may import these folders: ${formatNames(allowed)}.`,
      { path: `^${project}/src/${folder}/`, pathNot: testPath },
      { path: `^${project}/src/[^/]+/`, pathNot: [folder, ...allowed].map((name) => `^${project}/src/${name}/`) },
    ),
  );

function limitTests([project, { das, npm }]) {
  const from = { path: `^${project}/src/(?:.*\\.(?:spec|contract)\\.ts$|testing/|.*/testing/)` };
  const packages = { das: [...das, ...inTests.das], npm: [...npm, ...inTests.npm] };
  return limitImports(project, from, { ...inTests, ...packages, extended: extendedProjects[project] });
}

const fileCycles = forbid('cycle', 'Files must not import each other, also not for types.', {}, { circular: true });

/** The rules for the product. */
export const productRules = [
  fileCycles,
  { ...fileCycles, name: 'folder-cycle', comment: 'Folders must not import each other.', scope: 'folder' },
  ...Object.entries(groups).map(limitGroup),
  ...Object.entries(projects).flatMap(limitProject),
  ...limitProject([page.project, page]),
  ...Object.entries(projects)
    .filter(([project]) => /^(?:libs|extensions)\//.test(project))
    .flatMap(limitCore),
  ...Object.entries(folders).flatMap(limitFolders),
];

/** The rules for tests and tools. Their folders may form cycles, because the fixtures of a library import that library. */
export const testRules = [
  fileCycles,
  forbid('order', 'Tools must not import their users.', { path: '^tools/' }, { path: '^(?:bench|e2e)/' }),
  forbid('order', 'Tests must not import benchmarks.', { path: '^e2e/' }, { path: '^bench/' }),
  ...Object.entries(projects).flatMap(limitTests),
];

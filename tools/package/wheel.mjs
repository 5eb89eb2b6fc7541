// Builds the wheel of the Python client. A wheel of pure Python is a ZIP file with three files of metadata, so this needs neither Python
// nor a registry. https://packaging.python.org/en/latest/specifications/binary-distribution-format/
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const root = join(import.meta.dirname, '..', '..');
const sdk = join(root, 'sdk/python');
const tag = 'py3-none-any';
/** A fixed time gives the same bytes for the same sources. */
const mtime = new Date(2020, 0, 1);

/** Converts a version of npm, such as `1.2.3-rc.1`, to one of Python. @throws Error if Python has no such version. */
function toPythonVersion(version) {
  const [, release, stage, number] = /^(\d+\.\d+\.\d+)(?:-(alpha|beta|rc)\.?(\d*))?$/.exec(version) ?? [];
  if (release === undefined) throw new Error(`Python has no version ${version}; use 1.2.3 or 1.2.3-alpha|beta|rc.4`);
  return stage === undefined ? release : `${release}${stage === 'rc' ? stage : stage[0]}${Number(number)}`;
}

function formatMetadata(project, version) {
  const { license } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  const extras = Object.entries(project['optional-dependencies']).flatMap(([extra, names]) => [
    `Provides-Extra: ${extra}`,
    ...names.map((name) => `Requires-Dist: ${name}; extra == "${extra}"`),
  ]);
  return [
    'Metadata-Version: 2.1',
    `Name: ${project.name}`,
    `Version: ${version}`,
    `Summary: ${project.description}`,
    `License: ${license}`,
    `Requires-Python: ${project['requires-python']}`,
    ...project.classifiers.map((classifier) => `Classifier: ${classifier}`),
    ...(project.dependencies ?? []).map((name) => `Requires-Dist: ${name}`),
    ...extras,
    'Description-Content-Type: text/markdown',
    '',
    readFileSync(join(sdk, project.readme), 'utf8'),
  ].join('\n');
}

const formatRecord = ([name, bytes]) =>
  `${name},sha256=${createHash('sha256').update(bytes).digest('base64url')},${bytes.length}\n`;

/** Writes the wheel into `folder`, and resolves with the name of its file. */
export async function buildWheel(folder) {
  // A new clone has these libraries only after the preparation.
  const [{ zipSync }, { parse }, { globSync }] = await Promise.all([
    import('fflate'),
    import('smol-toml'),
    import('tinyglobby'),
  ]);
  const { project } = parse(readFileSync(join(sdk, 'pyproject.toml'), 'utf8'));
  const version = toPythonVersion(project.version);
  const stem = `${project.name.replaceAll('-', '_')}-${version}`;
  const sources = globSync('das_node/**', { cwd: join(sdk, 'src'), ignore: '**/__pycache__' }).sort();
  const files = [
    ...sources.map((name) => [name, readFileSync(join(sdk, 'src', name))]),
    [`${stem}.dist-info/LICENSE`, readFileSync(join(root, 'LICENSE'))],
    [`${stem}.dist-info/METADATA`, Buffer.from(formatMetadata(project, version))],
    [
      `${stem}.dist-info/WHEEL`,
      Buffer.from(`Wheel-Version: 1.0\nGenerator: das\nRoot-Is-Purelib: true\nTag: ${tag}\n`),
    ],
  ];
  const record = `${stem}.dist-info/RECORD`;
  files.push([record, Buffer.from(`${files.map(formatRecord).join('')}${record},,\n`)]);
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, `${stem}-${tag}.whl`), zipSync(Object.fromEntries(files), { level: 9, mtime }));
  return `${stem}-${tag}.whl`;
}

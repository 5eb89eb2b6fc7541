import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { softwareVersion } from '@das/contracts';
import { createTestFolder } from '@das/testing/folder';
import { type Ended, startProcess } from '../support/command-line.js';
import { repository, userHome } from '../support/harness.js';
import { previous } from './old-releases.js';

/*
 * Builds the next release from the bundles of this one, in less than a second. It has one more option of jobs, `--colour`, and one more
 * migration, which adds a column to every table. The product contains no hook for this.
 */

/** `previous` is a real release, so a test with it needs `previous-release`. */
export type Build = 'previous' | 'current' | 'next';

const [major, minor = 0] = softwareVersion.split('.').map(Number);
const nextRelease = `${major}.${minor + 1}.0`;
/** The version that `das --version` and `das nodes` print for each build. */
export const versions = {
  previous: `${previous.version}+00000000`,
  current: `${softwareVersion}+aaaaaaaa`,
  next: `${nextRelease}+bbbbbbbb`,
} as const;

const addColumns = `do $$ declare t text; begin
  for t in select tablename from pg_tables where schemaname = current_schema() and tablename not like '%migration%'
  loop execute format('alter table %I add column colour text', t); end loop; end $$`;
const migration = { name: 'Colours_4102444800000', statements: [addColumns] };
const option = {
  traits: [],
  flag: '--colour',
  unit: 'text',
  placeholder: 'name',
  group: 'code',
  help: 'colour',
  fallback: 'none',
};

/** Each patch is a pattern in the bundles, and its replacement. */
const patches: readonly (readonly [RegExp, string])[] = [
  [/(?<=^var release(?:\$\d+)? = ")\d[^"]+(?=";$)/m, nextRelease],
  [/^var migrations = \[[^;]+(?=\];$)/m, `$&, ${JSON.stringify(migration).replaceAll('$', '$$$$')}`],
  [
    /^\treturn jobOptionsSchema\$value .*\n\t\tname: (\S*defineOption\(\S*string\(\))/m,
    `$&, ${JSON.stringify(option)}), /* colour */ name: $1`,
  ],
  [/\tname(?=: .*\/\* colour \*\/)/, '\tcolour'],
];

const startFiles = ['das.js', 'node.js', 'archive-worker.js'];
/** The folders that the bundles read. A sandbox follows no link to them, so they are copied. */
const copied = [
  'libs/runtime/sandbox/python',
  'libs/runtime/workers/python',
  'extensions/workspace/local-workspaces/python',
  'extensions/workspace/file-service/python',
  'extensions/workspace/mount/python',
  'libs/runtime/workers/nodejs',
];
const copiedOfPrevious = copied.map((path) => path.replace('extensions/', 'libs/'));
const linked = ['package.json', 'node_modules', 'apps', 'docs', 'sdk', 'dist/proto'];
const chunkName = /(?<=["'](?:\.\/)?)[\w.-]+[.-][\w-]{8}\.js(?=["'])/g;

/** Returns the texts of the bundles of a clone by their file names. The folder also has the chunks of earlier builds. */
function readBundles(clone: string): Map<string, string> {
  const bundles = join(clone, 'dist');
  const existing = new Set(readdirSync(bundles));
  const names = new Set([...startFiles, 'load-bundle.js', 'package.json']);
  const files = new Map<string, string>();
  for (const name of names) {
    files.set(name, readFileSync(join(bundles, name), 'utf8'));
    for (const [chunk] of files.get(name)!.matchAll(chunkName)) if (existing.has(chunk)) names.add(chunk);
  }
  return files;
}

/** As after a real release, all chunks have other names. @throws Error unless each patch applies to exactly one chunk. */
function patchBundles(current: ReadonlyMap<string, string>): Map<string, string> {
  const rename = (name: string): string => (current.has(name) ? `next-${name}` : name);
  const files = new Map<string, string>();
  for (const [name, text] of current)
    files.set(`"${name}"`.replace(chunkName, rename).slice(1, -1), text.replace(chunkName, rename));
  for (const [pattern, replacement] of patches) {
    const found = [...files].filter(([, text]) => pattern.test(text));
    if (found.length !== 1) throw new Error(`${found.length} chunks match ${pattern}; adapt it to the bundles`);
    for (const [name, text] of found) files.set(name, text.replace(pattern, replacement));
  }
  return files;
}

/** A folder with an installed `das`. Create it at the top level of a test file or in a test; it is removed after the file. */
export class Installation {
  readonly folder = createTestFolder();
  /** Main script of `das`. Its path is the same for each build. */
  readonly program = join(this.folder, 'dist/das.js');
  /** The variables that a command needs, because the tests otherwise choose the nodes of the clone. */
  readonly env = { DAS_NODE_PROGRAM: join(this.folder, 'dist/node.js') };

  constructor(build: Build = 'current') {
    // Scripts run as other users.
    chmodSync(this.folder, 0o755);
    this.install(build);
  }

  /** Replaces the files like `npm install`. Running processes keep their version until they restart. */
  install(build: Build): void {
    const [clone, folders] = build === 'previous' ? [previous.folder, copiedOfPrevious] : [repository, copied];
    const files = build === 'next' ? patchBundles(readBundles(clone)) : readBundles(clone);
    files.set('commit', versions[build].split('+')[1]!);
    const dist = dirname(this.program);
    // A running node may write its code cache, so the old folder cannot be deleted now.
    if (existsSync(dist)) renameSync(dist, mkdtempSync(`${dist}-old-`));
    for (const path of linked) rmSync(join(this.folder, path), { force: true });
    mkdirSync(dist, { recursive: true });
    for (const [name, text] of files) writeFileSync(join(dist, name), text);
    for (const path of linked) symlinkSync(join(clone, path), join(this.folder, path));
    for (const path of ['libs', 'extensions']) rmSync(join(this.folder, path), { force: true, recursive: true });
    for (const path of folders) cpSync(join(clone, path), join(this.folder, path), { recursive: true });
  }

  /** Runs `das` for the cluster in `home`, in the folder `cwd`. `env` adds to the variables of the test. */
  run(home: string, words: readonly string[], cwd: string, env: NodeJS.ProcessEnv = {}): Promise<Ended> {
    const variables = { ...process.env, ...userHome, ...this.env, ...env };
    return startProcess([process.execPath, this.program, '--home', home, ...words], cwd, variables).ended;
  }
}

// `npm run package [-- FOLDER]` writes das-node-VERSION.tgz into FOLDER or into the clone, and prints its path.
import { appendFileSync, cpSync, existsSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { prepareBuild } from '../prepare.mjs';
import { packFolder } from './pack-folder.mjs';
import { unlink } from './unlink.mjs';
import { buildWheel } from './wheel.mjs';

// A new clone has these libraries only after the preparation.
await prepareBuild();
const { globSync } = await import('tinyglobby');
const { build } = await import('vite');
const { includeLongLists } = await import('../reference/long-lists.mjs');

const root = resolve(import.meta.dirname, '../..');
const fonts = join(root, 'node_modules/@fontsource-variable');

/** The files that the bundle reads or that messages name. They have the same paths in the package as in the clone. */
const files = [
  'das',
  'LICENSE',
  '{README,CHANGELOG}.md',
  'docs/**/*.{md,svg}',
  '!docs/adr',
  // `npm run docs` installs the packages of the site there.
  '!docs/node_modules',
  'apps/job-splitter/proto/*.proto',
  '{libs,extensions}/*/*/python/**/*.py',
  'libs/runtime/workers/nodejs/*.{mjs,cjs,d.ts}',
  'libs/launcher/binary-installer/lock.json',
  'libs/launcher/ssh/scripts/*',
  'tools/unpack-servers.sh',
  'node_modules/{acorn,cjs-module-lexer}/**',
  'node_modules/@typescript/old/{package.json,*.txt,lib/typescript.js}',
];
/** Libraries that cannot be bundled, because they are read as files. The package contains them, so its installation needs no registry. */
const libraries = ['acorn', 'cjs-module-lexer', '@typescript/old'];

/** Returns the package.json of the package. It has no scripts. */
function createManifest() {
  const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  const { name, version, description, license, repository, type, bin, engines, dependencies } = manifest;
  const kept = Object.fromEntries(libraries.map((library) => [library, dependencies[library]]));
  return {
    name,
    version,
    description,
    license,
    repository,
    type,
    bin,
    engines,
    dependencies: kept,
    bundleDependencies: libraries,
  };
}

function copyFiles(folder) {
  for (const file of globSync(files, { cwd: root })) cpSync(join(root, file), join(folder, file));
}

/** Adds the generated lists, and removes the links to decision records, examples and sources, which only the clone has. */
function completePages(folder) {
  for (const page of globSync(['*.md', 'docs/**/*.md'], { cwd: folder })) {
    const isIn = (base, path) => existsSync(join(base, dirname(page), path));
    const text = includeLongLists(readFileSync(join(folder, page), 'utf8'));
    writeFileSync(
      join(folder, page),
      unlink(text, (path) => isIn(root, path) && !isIn(folder, path)),
    );
  }
}

/** Vite lists only the licences of code, so this function adds those of the fonts. */
function addFontLicences(folder) {
  for (const font of readdirSync(fonts)) {
    const licence = readFileSync(join(fonts, font, 'LICENSE'), 'utf8');
    appendFileSync(join(folder, 'apps/dashboard/dist/LICENSES.md'), `\n## ${font}\n\n${licence}`);
  }
}

/** Bundles a project again, because its `dist` in the clone keeps old files and has no licences. */
const bundle = (project, folder, configFile) =>
  build({
    root: join(root, project),
    configFile,
    logLevel: 'warn',
    build: { outDir: join(folder, project, 'dist'), emptyOutDir: true, license: { fileName: 'LICENSES.md' } },
  });

// With another value, the page would contain the development build of React.
process.env.NODE_ENV = 'production';
await packFolder(process.argv[2], async (folder) => {
  await bundle('.', folder, join(root, 'tools/package/vite.config.mjs'));
  await bundle('apps/dashboard', folder);
  addFontLicences(folder);
  copyFiles(folder);
  completePages(folder);
  await buildWheel(join(folder, 'sdk/python'));
  return createManifest();
});

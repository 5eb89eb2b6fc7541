// `npm run package:client [-- FOLDER]` writes das-node-client-VERSION.tgz into FOLDER or into the clone, and prints its path.
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { prepareBuild } from '../prepare.mjs';
import { packFolder } from './pack-folder.mjs';

// A new clone has these libraries only after the preparation.
await prepareBuild();
const { build } = await import('vite');
const { formatAs } = await import('../format.mjs');
const contracts = await import('@das/contracts');
const { copyDeclarations } = await import('./copy-declarations.mjs');
const { declareType } = await import('./declare-type.mjs');
const { provideRoutes } = await import('./vite.config.mjs');

const root = resolve(import.meta.dirname, '../..');
const compiled = join(root, 'sdk/typescript/dist');

/** The public types of `@das/contracts`. */
const schemas = {
  Failure: contracts.failureSchema,
  JobOptions: contracts.jobOptionsSchema,
  JobView: contracts.jobViewSchema,
  Problem: contracts.problemSchema,
};

/** Returns the package.json of the package. It has the version of the cluster, and no dependencies. */
function createManifest() {
  const { version, license, repository, type, engines } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  return {
    name: '@das-node/client',
    version,
    description:
      'Run a function for each item on all machines of a DAS Node cluster, from Node.js, NestJS or a browser.',
    license,
    repository,
    type,
    engines,
    sideEffects: false,
    types: './types/index.d.ts',
    exports: {
      '.': { types: './types/index.d.ts', node: './node/index.js', default: './browser/browser.js' },
      './nest': { types: './types/nest.d.ts', default: './node/nest.js' },
      './package.json': './package.json',
    },
    peerDependencies: { '@nestjs/common': '>=11', '@nestjs/core': '>=11' },
    peerDependenciesMeta: { '@nestjs/common': { optional: true }, '@nestjs/core': { optional: true } },
  };
}

/** `require` loads these ES modules too, so that a program never has two copies of a class. */
const bundle = (outDir, entries) =>
  build({
    root,
    configFile: false,
    logLevel: 'warn',
    plugins: [provideRoutes],
    ssr: { noExternal: true },
    build: {
      ssr: true,
      target: 'es2022',
      outDir,
      emptyOutDir: true,
      license: { fileName: 'LICENSES.md' },
      rolldownOptions: {
        input: entries.map((name) => join(compiled, `${name}.js`)),
        external: [/^@nestjs\//],
        treeshake: { moduleSideEffects: false },
        output: { chunkFileNames: '[name].js' },
      },
    },
  });

async function writeTypes(folder) {
  mkdirSync(folder);
  const declarations = Object.entries(schemas).map(([name, schema]) => declareType(name, schema));
  const file = join(folder, 'contracts.d.ts');
  writeFileSync(file, await formatAs(file, declarations.join('\n')));
  for (const entry of ['index', 'nest']) copyDeclarations(folder, entry);
}

await packFolder(process.argv[2], async (folder) => {
  await bundle(join(folder, 'node'), ['index', 'nest']);
  await bundle(join(folder, 'browser'), ['browser']);
  await writeTypes(join(folder, 'types'));
  cpSync(join(root, 'LICENSE'), join(folder, 'LICENSE'));
  cpSync(join(root, 'sdk/typescript/README.md'), join(folder, 'README.md'));
  return createManifest();
});

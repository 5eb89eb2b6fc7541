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
const { bundlePoolWorker } = await import('./bundle-pool-worker.mjs');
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

/**
 * Returns the conditions of an entry point. Node.js (`module-sync`) and bundlers (`module`) load the ES module also for `require`, so that
 * a program never has two copies of a class. Only a loader that cannot do this, such as Jest, gets CommonJS (ADR 31).
 */
function listConditions(name) {
  const module = `./node/${name}.js`;
  const types = { require: `./types/${name}.d.ts`, default: `./types/${name}.d.mts` };
  return { types, 'module-sync': module, module, require: `./node/${name}.cjs`, default: module };
}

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
    // These three fields are for tools that ignore `exports`, such as TypeScript with `moduleResolution: node10`.
    main: './node/index.cjs',
    types: './types/index.d.ts',
    typesVersions: { '*': { nest: ['./types/nest.d.ts'] } },
    exports: {
      '.': {
        node: listConditions('index'),
        default: { types: './types/index.d.mts', default: './browser/browser.js' },
      },
      './nest': listConditions('nest'),
      './package.json': './package.json',
    },
    peerDependencies: { '@nestjs/common': '>=11', '@nestjs/core': '>=11', '@nestjs/microservices': '>=11' },
    peerDependenciesMeta: {
      '@nestjs/common': { optional: true },
      '@nestjs/core': { optional: true },
      '@nestjs/microservices': { optional: true },
    },
  };
}

const define = { DAS_POOL_WORKER: JSON.stringify(await bundlePoolWorker(root)) };

const nodeMin = createManifest().engines.node.replace('>=', '');
/** npm only warns about `engines`, and an older Node.js would fail later with a TypeError. */
const intro = `if (Number.parseInt(process.versions.node, 10) < ${nodeMin}) throw new Error('@das-node/client needs Node.js ${nodeMin} or newer, but this is ' + process.versions.node);`;

const esModules = { format: 'es', entryFileNames: '[name].js', chunkFileNames: '[name].js' };
/** Jest has no `import()` in CommonJS. The bundler replaces `import.meta.url` by the URL of the file. */
const commonJs = {
  format: 'cjs',
  entryFileNames: '[name].cjs',
  chunkFileNames: '[name].cjs',
  dynamicImportInCjs: false,
};

/** Writes the entries in each format of `output`, all into one folder. */
const bundle = (outDir, entries, output) =>
  build({
    root,
    configFile: false,
    logLevel: 'warn',
    plugins: [provideRoutes],
    define,
    ssr: { noExternal: true },
    build: {
      ssr: true,
      target: 'es2025',
      outDir,
      emptyOutDir: true,
      license: { fileName: 'LICENSES.md' },
      rolldownOptions: {
        input: entries.map((name) => join(compiled, `${name}.js`)),
        // Otherwise an entry would also export the internals that it shares with the other one.
        preserveEntrySignatures: 'strict',
        external: [/^@nestjs\//],
        treeshake: { moduleSideEffects: false },
        output,
      },
    },
  });

/** The declarations are CommonJS, which both formats can import. A second copy would make the classes incompatible with each other. */
async function writeTypes(folder) {
  mkdirSync(folder);
  const declarations = Object.entries(schemas).map(([name, schema]) => declareType(name, schema));
  const names = { PoolOptionName: contracts.optionsWith.ofPool, PoolJobOptionName: contracts.optionsWith.ofPoolJob };
  for (const [type, list] of Object.entries(names)) declarations.push(`export type ${type} = '${list.join("' | '")}';`);
  const file = join(folder, 'contracts.d.ts');
  writeFileSync(file, await formatAs(file, declarations.join('\n')));
  writeFileSync(join(folder, 'package.json'), '{ "type": "commonjs" }\n');
  for (const entry of ['index', 'nest']) {
    copyDeclarations(folder, entry);
    writeFileSync(join(folder, `${entry}.d.mts`), `export * from './${entry}.js';\n`);
  }
}

await packFolder(process.argv[2], async (folder) => {
  await bundle(
    join(folder, 'node'),
    ['index', 'nest'],
    [
      { ...esModules, intro },
      { ...commonJs, intro },
    ],
  );
  await bundle(join(folder, 'browser'), ['browser'], [esModules]);
  await writeTypes(join(folder, 'types'));
  cpSync(join(root, 'LICENSE'), join(folder, 'LICENSE'));
  cpSync(join(root, 'sdk/typescript/README.md'), join(folder, 'README.md'));
  return createManifest();
});

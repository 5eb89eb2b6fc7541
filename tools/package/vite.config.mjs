// Bundles the `das` command and the node, each with its libraries, into a few large files. Node.js loads them four times faster than the two
// thousand files in the `dist` folders of the projects. The web page has its own configuration in apps/dashboard.
import { readFileSync } from 'node:fs';
import { posix, resolve } from 'node:path';
import { globSync } from 'tinyglobby';
import { defineConfig, normalizePath } from 'vite';
import { programs } from '../../libs/foundation/kernel/dist/installation.js';
import { deferValues } from './defer-values.mjs';
import { readCommit } from '../prepare.mjs';

const root = normalizePath(resolve(import.meta.dirname, '../..'));
const entries = {
  das: 'apps/cli/dist/main.js',
  // The command as a library, for tools/das.cjs.
  cli: 'apps/cli/dist/index.js',
  ...programs,
};

const clientContracts = '\0client-contracts';
const clientRoutes = '\0client-routes';

/**
 * A client needs only the route of an operation. This plugin gives clients an `api` without schemas, so that `das` does not create all of
 * them at its start.
 */
export const provideRoutes = {
  name: 'provide-routes',
  enforce: 'pre',
  resolveId(source, importer = root) {
    const isClient = /^(apps\/cli|libs\/clients\/api-client|sdk\/typescript)\//.test(posix.relative(root, importer));
    if (source === '@das/contracts' && isClient) return { id: clientContracts, moduleSideEffects: false };
    return source === clientRoutes ? { id: source, moduleSideEffects: false } : undefined;
  },
  async load(id) {
    const contracts = JSON.stringify(`${root}/libs/foundation/contracts/dist/index.js`);
    if (id === clientContracts)
      return `export * from ${contracts}; export * as api from ${JSON.stringify(clientRoutes)};`;
    if (id !== clientRoutes) return undefined;
    const { api } = await import('@das/contracts');
    return Object.entries(api)
      .map(([name, { http, inQuery }]) => `export const ${name} = ${JSON.stringify({ http, inQuery })};`)
      .join('\n');
  },
};

/** The libraries of gRPC read their files from `../../proto`. With this statement in each chunk, that is `dist/proto`. */
const libraryFolder = "__dirname += '/build/src';";

const copyProtoFiles = {
  name: 'copy-proto-files',
  generateBundle() {
    for (const folder of ['@grpc/grpc-js', '@grpc/reflection/build', 'grpc-health-check']) {
      const cwd = resolve(root, 'node_modules', folder);
      for (const fileName of globSync('proto/**', { cwd }))
        this.emitFile({ type: 'asset', fileName, source: readFileSync(resolve(cwd, fileName)) });
    }
  },
};

/** The exporters of OpenTelemetry load gRPC through `createRequire`, which would look for the library outside of the bundle. */
const bundleGrpc = {
  name: 'bundle-grpc',
  transform: {
    filter: { id: /otlp-grpc-exporter-base/ },
    handler: (code) => code.replaceAll('(/* @__PURE__ */ __require())("@grpc/grpc-js")', 'require("@grpc/grpc-js")'),
  },
};

const computeLate = {
  name: 'compute-late',
  renderChunk(code) {
    return deferValues(code, (text) => this.parse(text));
  },
};

/** The logger of Nest names these classes while it loads, which makes Node.js load all of `fetch`. */
const deferFetch = {
  name: 'defer-fetch',
  renderChunk: (code) =>
    code.replace(/var ENTRY_LIST_TYPES = (\[[^\]]+\]);([^;]+)ENTRY_LIST_TYPES/, (_, types, use) => use + types),
};

/** V8 keeps the source of each chunk, and needs two bytes for each of its characters if one of them is not in Latin-1. */
const escapeWideCharacters = {
  name: 'escape-wide-characters',
  generateBundle(_, bundle) {
    const escape = (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;
    // A raw template would keep the escape.
    for (const chunk of Object.values(bundle))
      if (chunk.type === 'chunk' && !/(\\|String\.raw`[^`]*)[\u0100-\uffff]/.test(chunk.code))
        chunk.code = chunk.code.replace(/[\u0100-\uffff]/g, escape);
  },
};

/** Zod compiles a parser for each schema that it uses. A command uses most schemas only once, and needs 5 % less CPU time without this. */
const skipParserCompilation = 'globalThis.__zod_globalConfig = { jitless: true };\n';

/** Writes `dist/NAME.js` for each entry. This file loads the chunks with V8's code cache. */
const addStartFiles = {
  name: 'add-start-files',
  async generateBundle(_, bundle) {
    const { heapGrowthFlag } = await import('../../libs/foundation/platform/dist/service/heap-growth.js');
    const node = `require('v8').setFlagsFromString('${heapGrowthFlag}');\n`;
    const preludes = { node, das: skipParserCompilation, cli: skipParserCompilation };
    const emitted = [];
    const emit = (fileName, source) => {
      emitted.push(fileName);
      this.emitFile({ type: 'asset', fileName, source });
    };
    emit('package.json', '{ "type": "commonjs" }\n');
    emit('commit', readCommit());
    emit('load-bundle.js', readFileSync(resolve(root, 'tools/package/load-bundle.cjs')));
    for (const { name, fileName } of Object.values(bundle).filter(({ isEntry }) => isEntry))
      emit(
        `${name}.js`,
        `${preludes[name] ?? ''}module.exports = require('./load-bundle.js')('${name}', '${fileName}');\n`,
      );
    // An upload over SSH takes only these files, because `dist` also has those of older builds.
    emit('files', `${[...new Set([...Object.keys(bundle), ...emitted])].sort().join('\n')}\n`);
  },
};

export default defineConfig({
  root,
  plugins: [provideRoutes, copyProtoFiles, bundleGrpc, deferFetch, computeLate, escapeWideCharacters, addStartFiles],
  define: { DAS_IS_BUNDLE: 'true' },
  ssr: { noExternal: true },
  build: {
    ssr: true,
    target: 'node26',
    // Running nodes load some of the old files later.
    emptyOutDir: false,
    // The loader and `locateFile` need all chunks directly in `dist/`.
    assetsDir: '',
    ssrEmitAssets: true,
    rolldownOptions: {
      input: entries,
      // The AWS SDK has an import cycle, which only prevents some chunks from being merged.
      checks: { ineffectiveChunkOptimization: false },
      output: {
        // Node.js has a code cache only for scripts, and `import()` does not work in a cached script.
        format: 'cjs',
        dynamicImportInCjs: false,
        strict: true,
        intro: libraryFolder,
        entryFileNames: '[name].[hash].js',
        chunkFileNames: '[name]-[hash].js',
        // The loader reads and decodes each byte of a chunk.
        comments: { jsdoc: false, annotation: false },
        codeSplitting: {
          groups: [
            // In chunks of their own, these libraries load only if a command uses them.
            { debugName: 'libraries', name: (id) => /node_modules\/(csv-parse|tinyglobby)\//.exec(id)?.[1] },
            // Most commands need most of these tiny modules, so one chunk loads faster than one for each.
            { name: 'kernel', test: /foundation\/kernel\/dist\// },
          ],
        },
        // Nest and TypeORM use the names of classes.
        keepNames: true,
      },
    },
  },
});

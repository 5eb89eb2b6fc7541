// Bundles the `das` command and the node, each with its libraries, into a few large files. Node.js loads them four times faster than the two
// thousand files in the `dist` folders of the projects. The web page has its own configuration in apps/dashboard.
import { readFileSync } from 'node:fs';
import { dirname, posix, resolve } from 'node:path';
import { globSync } from 'tinyglobby';
import { defineConfig, normalizePath } from 'vite';
import { readCommit } from './tools/prepare.mjs';

const root = normalizePath(import.meta.dirname);
const entries = {
  das: 'apps/cli/dist/main.js',
  // The command as a library, for tools/das.cjs.
  cli: 'apps/cli/dist/index.js',
  node: 'apps/node/dist/main.js',
  'archive-worker': 'libs/bundles/dist/archive/archive-worker.js',
};

/** Returns the path of a file as seen from `dist/`. For an entry, this is the path of its bundle. */
function locate(file) {
  const path = posix.relative(root, normalizePath(file));
  const entry = Object.keys(entries).find((name) => entries[name] === path);
  return entry === undefined ? `../${path}` : `./${entry}.js`;
}

/** Our modules find other files relative to their own URL. This plugin makes those paths relative to `dist/`, so the installation can move. */
const keepModuleUrls = {
  name: 'keep-module-urls',
  transform(code, file) {
    if (!file.startsWith(root) || file.startsWith(`${root}/node_modules/`)) return undefined;
    return code.replaceAll(/new URL\('([^']+)', import\.meta\.url\)|import\.meta\.url/g, (_, path) => {
      if (path === undefined) return `new URL('../${posix.relative(root, file)}', import.meta.url).href`;
      return `new URL('${locate(resolve(dirname(file), path))}${path.endsWith('/') ? '/' : ''}', import.meta.url)`;
    });
  },
};

/** A client needs only the route of an operation. This plugin inserts it, so that `das` does not create all schemas of the API at its start. */
export const inlineRoutes = {
  name: 'inline-routes',
  async transform(code, file) {
    if (!/^(apps\/cli|libs\/(client|sdk))\//.test(posix.relative(root, file))) return undefined;
    const { api } = await import('@das/contracts');
    return code.replaceAll(/(?<![\w.])api\.(\w+)(?=\.http\b|,)/g, (text, name) =>
      api[name]?.http === undefined
        ? text
        : `(${JSON.stringify({ http: api[name].http, inQuery: api[name].inQuery })})`,
    );
  },
};

const copiedFolders = new Set();

/** The libraries of gRPC read .proto files from `../../proto`. This plugin copies those files to `dist/proto`, and changes the paths. */
const copyProtoFiles = {
  name: 'copy-proto-files',
  transform(code, file) {
    if (!/\/node_modules\/@?grpc/.test(file) || !code.includes('../../proto')) return undefined;
    const folder = resolve(dirname(file), '../../proto');
    const names = copiedFolders.has(folder) ? [] : globSync('**', { cwd: folder });
    copiedFolders.add(folder);
    for (const name of names)
      this.emitFile({ type: 'asset', fileName: `proto/${name}`, source: readFileSync(resolve(folder, name)) });
    return code.replaceAll('../../proto', 'proto');
  },
};

/** Zod compiles a parser for each schema that it uses. A command uses most schemas only once, and needs 5 % less CPU time without this. */
const skipParserCompilation = 'globalThis.__zod_globalConfig = { jitless: true };\n';

/** Writes `dist/NAME.js` for each entry. This file loads the chunks with V8's code cache. */
const addStartFiles = {
  name: 'add-start-files',
  async generateBundle(_, bundle) {
    const { heapGrowthFlag } = await import('./libs/platform/dist/service/heap-growth.js');
    const node = `require('v8').setFlagsFromString('${heapGrowthFlag}');\n`;
    const preludes = { node, das: skipParserCompilation, cli: skipParserCompilation };
    const emit = (fileName, source) => this.emitFile({ type: 'asset', fileName, source });
    emit('package.json', '{ "type": "commonjs" }\n');
    emit('commit', readCommit());
    emit('load-bundle.js', readFileSync(resolve(root, 'tools/package/load-bundle.cjs')));
    for (const { name, fileName } of Object.values(bundle).filter(({ isEntry }) => isEntry))
      emit(
        `${name}.js`,
        `${preludes[name] ?? ''}module.exports = require('./load-bundle.js')('${name}', '${fileName}');\n`,
      );
  },
};

export default defineConfig({
  plugins: [keepModuleUrls, inlineRoutes, copyProtoFiles, addStartFiles],
  ssr: { noExternal: true },
  build: {
    ssr: true,
    target: 'node20',
    // Running nodes load some of the old files later.
    emptyOutDir: false,
    // `keepModuleUrls` needs all chunks directly in `dist/`.
    assetsDir: '',
    ssrEmitAssets: true,
    rolldownOptions: {
      input: entries,
      // The AWS SDK has an import cycle, which only prevents some chunks from being merged.
      checks: { ineffectiveChunkOptimization: false },
      output: {
        // Node.js 20 has a code cache only for scripts, and `import()` does not work in a cached script.
        format: 'cjs',
        dynamicImportInCjs: false,
        strict: true,
        entryFileNames: '[name].[hash].js',
        chunkFileNames: '[name]-[hash].js',
        // Nest and TypeORM use the names of classes.
        keepNames: true,
      },
    },
  },
});

// Bundles the `das` command and the node, each with its libraries, into a few large files. Node.js loads them four times faster than the two
// thousand files in the `dist` folders of the projects. The web page has its own configuration in apps/dashboard.
import { pathToFileURL } from 'node:url';
import { defineConfig } from 'vite';

/** Keeps the URL that each module had before, because modules find their scripts for Python and Node.js relative to it. */
const keepModuleUrls = {
  name: 'keep-module-urls',
  transform: (code, file) => code.replaceAll('import.meta.url', JSON.stringify(pathToFileURL(file).href)),
};

export default defineConfig({
  plugins: [keepModuleUrls],
  // Nest loads gRPC from node_modules. The exporters of OpenTelemetry use the same copy.
  ssr: { noExternal: true, external: ['@grpc/grpc-js'] },
  build: {
    ssr: true,
    target: 'node20',
    // Running nodes load some of the old files later.
    emptyOutDir: false,
    rolldownOptions: {
      // `cli` is the command as a library, for tools/das.mjs.
      input: { das: 'apps/cli/dist/main.js', cli: 'apps/cli/dist/index.js', node: 'apps/node/dist/main.js' },
      // Nest and TypeORM use the names of classes.
      output: { keepNames: true },
    },
  },
});

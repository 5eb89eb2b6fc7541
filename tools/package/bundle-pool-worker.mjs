// Bundles the part of the TypeScript client that runs in the workers of a pool. The client sends this text as the script of its jobs.
import { join } from 'node:path';
import { build } from 'vite';

/** Returns the source of one CommonJS module that requires only modules of Node.js. `root` is the clone, which must be built. */
export async function bundlePoolWorker(root) {
  const built = await build({
    root,
    configFile: false,
    logLevel: 'warn',
    ssr: { noExternal: true },
    build: {
      ssr: true,
      target: 'node26',
      write: false,
      rolldownOptions: {
        input: join(root, 'sdk/typescript/dist/worker.js'),
        output: { format: 'cjs', comments: { jsdoc: false, annotation: false } },
      },
    },
  });
  return /** @type {import('vite').Rolldown.RolldownOutput} */ (built).output[0].code;
}

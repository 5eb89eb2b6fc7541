/* Composes the script that the workers of a pool run. */
import { prelude, toExpression } from '../code.js';
import type { GeneratedScript } from '../launcher.js';
import type { WorkerGaps } from './guards/guard-worker.js';

/** The bundle of ../worker.ts, as a CommonJS module. tools/package/pack-client.mjs defines it. */
declare const DAS_POOL_WORKER: string;

/** The code that a pool calls: a function, the exports of a module, or the providers of a Nest module. */
export type PoolSource =
  | { readonly function: (...args: never) => unknown }
  | { readonly file: string; readonly nestModule?: { readonly name: string; readonly background: object } };

/** @throws TypeError if a function has no source. */
export function createWorkerScript(source: PoolSource): GeneratedScript {
  if ('function' in source) {
    const expression = toExpression(source.function);
    return {
      source: expression,
      createText: (_, gaps) => compose(`async (__worker) => __worker.toTarget({ default: ${expression} })`, gaps),
    };
  }
  const { file, nestModule } = source;
  const createText = (path: string, gaps: WorkerGaps): string => {
    const resolved = `require('node:path').resolve(__dirname, ${JSON.stringify(path)})`;
    return nestModule === undefined
      ? compose(`(worker) => require('das').importModule(${resolved}).then(worker.toTarget)`, gaps)
      : compose(
          `(worker, guards) => worker.loadProviders(require('das'), ${resolved}, ${JSON.stringify(nestModule)}, guards)`,
          gaps,
        );
  };
  return { module: { file, packages: nestModule === undefined ? [] : ['@nestjs/core', '@nestjs/common'] }, createText };
}

/**
 * The user's function begins in the first line, so that a stack counts its lines. It sees no name of the bundle. Source maps are on
 * before the module loads, but not for packages, whose maps would slow down each start of a worker.
 */
const compose = (load: string, gaps: WorkerGaps): string =>
  `${prelude} const __load = ${load};
const __worker = ((exports) => {
${DAS_POOL_WORKER}
return exports;
})({});
const __facts = { ...${JSON.stringify(gaps)}, folder: __dirname };
require('node:module').setSourceMapsSupport(true);
exports.map = __worker.createMap(require('das'), __facts, (guards) => __load(__worker, guards));
`;

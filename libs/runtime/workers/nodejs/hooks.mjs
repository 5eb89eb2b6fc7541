/** The hooks that extend `import` of Node.js: by the module `das`, the submitted text of the entry file, and TypeScript. */
import { statSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, resolve as resolvePath } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

export const dasUrl = 'das:module';
export const isTypeScript = (path) => /\.(?:[cm]?ts|tsx)$/.test(path);

/** After these errors, the rules of `require` may still find the module. For example, they add the extension to `lodash/get`. */
const unresolved = /^(?:ERR_)?(?:MODULE_NOT_FOUND|UNSUPPORTED_DIR_IMPORT|PACKAGE_PATH_NOT_EXPORTED)$/;

function isFile(path) {
  try {
    return statSync(path, { throwIfNoEntry: false })?.isFile() === true;
  } catch {
    return false;
  }
}

/** Returns the TypeScript file from which `tsc` would build the file that a relative or absolute specifier names. */
export function findSource(specifier, parent) {
  if (parent === undefined || !/^\.{0,2}\//.test(specifier)) return undefined;
  const path = resolvePath(dirname(parent), specifier);
  const stem = specifier.endsWith('/') ? `${path}/index` : path;
  const hasExtension = /\.[cm]?js$/.test(stem);
  const names = hasExtension ? [stem.replace(/js$/, 'ts'), stem.replace(/js$/, 'tsx')] : [`${stem}.ts`, `${stem}.tsx`];
  return names.find(isFile);
}

/** Returns the URL of a module that `import` has not found. @throws the error of `import` if there is no such module. */
function findLeniently(specifier, parent, thrown) {
  if (parent === undefined || !unresolved.test(thrown?.code)) throw thrown;
  const request = specifier.startsWith('file:') ? fileURLToPath(specifier) : specifier;
  try {
    return pathToFileURL(createRequire(parent).resolve(findSource(request, parent) ?? request)).href;
  } catch {
    throw thrown;
  }
}

const isRequire = ({ conditions = [] }) => [...conditions].includes('require');

/**
 * `entryUrl` may name no existing file. `provide` returns the result of the hook `load` for a URL that Node.js cannot load itself.
 * `onLoad` gets the path of each file, and `onDas` that of each file that imports `das`.
 */
export function createHooks(entryUrl, provide, onLoad, onDas) {
  const resolveTo = (url) => ({ url, shortCircuit: true });
  return {
    resolve(specifier, context, next) {
      if (isRequire(context)) return next(specifier, context);
      if (specifier === entryUrl) return resolveTo(entryUrl);
      const parent = context.parentURL?.startsWith('file:') ? fileURLToPath(context.parentURL) : undefined;
      if (specifier === 'das') {
        onDas(parent);
        return resolveTo(dasUrl);
      }
      // A JavaScript file next to a TypeScript file is the result of an earlier build.
      const source = parent !== undefined && isTypeScript(parent) ? findSource(specifier, parent) : undefined;
      try {
        return next(source === undefined ? specifier : pathToFileURL(source).href, context);
      } catch (thrown) {
        return resolveTo(findLeniently(specifier, parent, thrown));
      }
    },
    load(url, context, next) {
      const path = url.startsWith('file:') ? fileURLToPath(url) : '';
      if (path !== '') onLoad(path);
      const needsRequire = /\.(?:json|node)$/.test(path) && context.importAttributes?.type === undefined;
      const isOurs = url === dasUrl || url === entryUrl || isTypeScript(path) || needsRequire;
      return isOurs && !isRequire(context) ? provide(url) : next(url, context);
    },
  };
}

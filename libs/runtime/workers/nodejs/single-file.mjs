/**
 * Before Node.js 26, hooks for `import` need a thread, which would delay the start of the worker. A job of one JavaScript file
 * usually imports only `das` and built-in modules. It runs without hooks until it loads another module.
 */
import { isBuiltin } from 'node:module';
import { dirname } from 'node:path';
import { SourceTextModule, compileFunction } from 'node:vm';
import { commonJsNames, writeDasModule } from './formats.mjs';

/** Runs the entry file, and returns a promise of its exports. Returns undefined if one of its static imports needs the hooks. */
export function runWithoutHooks(loader, code, isModule) {
  const { path } = loader.entry;
  const importModuleDynamically = (specifier, _from, attributes) => loader.import(specifier, attributes);
  if (!isModule) {
    const entry = loader.createEntryModule();
    const run = compileFunction(code, commonJsNames, { filename: path, importModuleDynamically });
    run.call(entry.exports, entry.exports, loader.require, entry, path, dirname(path));
    return Promise.resolve(entry.exports);
  }
  const url = loader.entryUrl;
  const initializeImportMeta = (meta) => Object.assign(meta, { url, filename: path, dirname: dirname(path) });
  const entry = new SourceTextModule(code, { identifier: url, initializeImportMeta, importModuleDynamically });
  const needsNoHooks = entry.dependencySpecifiers.every((specifier) => specifier === 'das' || isBuiltin(specifier));
  return needsNoHooks ? evaluate(entry, loader) : undefined;
}

async function evaluate(entry, { das, linking }) {
  await entry.link((specifier) =>
    specifier === 'das' ? new SourceTextModule(writeDasModule(das)) : linking.builtin(specifier),
  );
  await entry.evaluate();
  return entry.namespace;
}

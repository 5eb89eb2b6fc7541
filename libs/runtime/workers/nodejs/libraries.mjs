/** Libraries that only some scripts need. The executor sends their text, because the worker possibly cannot read their folder. */
import { createRequire } from 'node:module';
import { compileFunction } from 'node:vm';

const loaded = new Map();

/** Returns the exports of a library. The first call for a name blocks until the library has arrived. @throws Closed. */
export function loadLibrary(channel, name) {
  if (loaded.has(name)) return loaded.get(name);
  const module = { exports: {} };
  const names = ['exports', 'module', 'require', '__filename', '__dirname'];
  const run = compileFunction(channel.fetchSync(name), names, { filename: `das:${name}` });
  run(module.exports, module, createRequire('/'), `/das-${name}.js`, '/');
  loaded.set(name, module.exports);
  return module.exports;
}

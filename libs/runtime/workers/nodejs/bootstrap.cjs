// Node.js runs this text with `-e`. The text reads the worker's modules from file descriptor 3, because the user account of the worker
// possibly cannot read their folder. The modules are linked in memory, under names like das:main. In a stack trace, these names mark the
// worker's own frames.
'use strict';
const { readSync } = require('node:fs');
const { builtinModules } = require('node:module');
const { SourceTextModule, SyntheticModule } = require('node:vm');

const load = require;
const globals = ['console', 'process', 'crypto'];

function take(size) {
  const taken = Buffer.alloc(size);
  for (let at = 0; at < size;) {
    const read = readSync(3, taken, at, size - at, null);
    if (read === 0) process.reallyExit(70);
    at += read;
  }
  return taken;
}

/** Removes the globals that `-e` adds. With these globals, a script could work in a worker and fail everywhere else. */
function tidyGlobals() {
  for (const name of builtinModules) if (!globals.includes(name)) delete globalThis[name];
  for (const name of ['require', 'module', 'exports', '__filename', '__dirname']) delete globalThis[name];
}

/** Returns a module that exports the members of `value`, and `value` itself as `default`. */
function synthetic(identifier, value) {
  const names = [...new Set(['default', ...Object.keys(value)])];
  return new SyntheticModule(
    names,
    function fill() {
      for (const name of names) this.setExport(name, name === 'default' ? (value.default ?? value) : value[name]);
    },
    { identifier },
  );
}

async function main() {
  if (Number.parseInt(process.versions.node, 10) < 26) {
    require('node:fs').writeSync(2, `it is Node.js ${process.versions.node}, and 26 or newer is needed\n`);
    process.reallyExit(1);
  }
  // The title replaces this text in `ps`.
  process.title = process.argv[1] ?? process.title;
  // A local interpreter starts in the folder of the submitter, because relative search paths depend on it.
  if (process.env.DAS_WORKER_FOLDER !== undefined) process.chdir(process.env.DAS_WORKER_FOLDER);
  const head = JSON.parse(take(take(5).readUInt32LE(0)).toString());
  const modules = new Map();
  for (const [name, text] of head.modules) modules.set(name, new SourceTextModule(text, { identifier: `das:${name}` }));
  const builtins = new Map();
  const builtin = (specifier) => {
    const known = builtins.get(specifier) ?? synthetic(specifier, load(specifier));
    builtins.set(specifier, known);
    return known;
  };
  const linker = (specifier) => modules.get(specifier.slice(2, -4)) ?? builtin(specifier);
  const { entry } = head;
  const first = modules.get(entry);
  await first.link(linker);
  await first.evaluate();
  tidyGlobals();
  process.argv.length = 1;
  await first.namespace.start();
}

main().catch((fault) => {
  require('node:fs').writeSync(2, `${fault?.stack ?? fault}\n`);
  process.reallyExit(70);
});

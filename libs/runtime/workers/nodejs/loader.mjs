/**
 * Lets Node.js load a script and its modules (ADR 9). It adds only what Node.js lacks: the module `das`, the submitted text of the entry
 * file, and TypeScript. `require` and `import` share one instance of each module.
 */
import { readFileSync } from 'node:fs';
import Module, { createRequire } from 'node:module';
import { dirname, isAbsolute } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { compileFunction, constants } from 'node:vm';
import { Compiler } from './compiler.mjs';
import { bridgeKey, hasModuleSyntax, mayBindJob, writeDasModule, writeWrapper } from './formats.mjs';
import { createHooks, dasUrl, findSource, isTypeScript } from './hooks.mjs';
import { loadLibrary } from './libraries.mjs';

export class Loader {
  #compiler;
  #listeners = [];
  /** The files that `import` has loaded. */
  #imported = new Set();

  /**
   * `entry`: the `path` and the `text` of the entry file, and the folder `root` above which no tsconfig.json belongs to the job. `values` has
   * the named exports of `das`. `onBound` is called if a module imports one that differs between jobs.
   */
  constructor(entry, { das, values, onBound }, channel) {
    this.entry = entry;
    this.entryUrl = pathToFileURL(entry.path).href;
    this.das = das;
    this.channel = channel;
    this.require = createRequire(entry.path);
    const value = { das, values, listeners: this.#listeners, require: this.require };
    Object.defineProperty(process, Symbol.for(bridgeKey), { value });
    this.#extendRequire();
    const provide = (url) => ({ format: 'module', source: this.#writeModule(url), shortCircuit: true });
    const onDas = (path) => mayBindJob(this.#readImporter(path)) && onBound();
    Module.registerHooks(createHooks(this.entryUrl, provide, (path) => void this.#imported.add(path), onDas));
  }

  /** Returns an empty text for a module that is no file. */
  #readImporter(path) {
    try {
      return path === this.entry.path ? this.entry.text : readFileSync(path, 'utf8');
    } catch {
      return '';
    }
  }

  /** Runs the entry file, and returns its exports. @throws errors of the script. */
  async loadEntry() {
    const { path } = this.entry;
    const { code, isModule } = this.#read(path);
    if (isModule) return this.import(this.entryUrl);
    const entry = Object.assign(new Module(path), { filename: path, paths: Module._nodeModulePaths(dirname(path)) });
    this.require.cache[path] = entry;
    entry._compile(code, path, 'commonjs');
    entry.loaded = true;
    return entry.exports;
  }

  /** Like `import()` in the entry file. */
  import(specifier, attributes = {}) {
    const options = { filename: this.entry.path, importModuleDynamically: constants.USE_MAIN_CONTEXT_DEFAULT_LOADER };
    return compileFunction('return import(name, more)', ['name', 'more'], options)(specifier, { with: attributes });
  }

  /** Returns the namespace of an ES module, or `module.exports` of a CommonJS module. @throws errors of the module. */
  async importModule(file) {
    const path = String(file).startsWith('file:') ? fileURLToPath(file) : file;
    if (typeof path !== 'string' || !isAbsolute(path))
      throw new TypeError(`das.importModule: expected an absolute path or a file URL, but got ${String(file)}`);
    const resolved = this.require.resolve(path);
    const namespace = await this.import(pathToFileURL(resolved).href);
    return this.require.cache[resolved]?.exports ?? namespace;
  }

  /** Returns the paths of the loaded modules, without the entry file, whose text was submitted. */
  listLoaded() {
    return [...new Set([...this.#imported, ...Object.keys(this.require.cache)])].filter(
      (path) => path !== this.entry.path,
    );
  }

  /** Must be called after a property of `das` has changed. */
  updateDasExports() {
    for (const update of this.#listeners) update();
  }

  /** Returns a file as JavaScript, with its format. */
  #read(path) {
    const readText = (file) => (file === this.entry.path ? this.entry.text : undefined);
    if (isTypeScript(path)) {
      this.#compiler ??= new Compiler(loadLibrary(this.channel, 'typescript'), this.entry.root, readText);
      return this.#compiler.compile(path);
    }
    const code = readText(path) ?? readFileSync(path, 'utf8');
    return { code, isModule: path.endsWith('.mjs') || (!path.endsWith('.cjs') && hasModuleSyntax(code)) };
  }

  #extendRequire() {
    const { _load: load, _resolveFilename: resolveFilename } = Module;
    Module._load = (request, ...more) => (request === 'das' ? this.das : load.call(Module, request, ...more));
    Module._resolveFilename = (request, parent, ...more) => {
      const from = parent?.filename ?? undefined;
      const resolve = (name) => resolveFilename.call(Module, name, parent, ...more);
      try {
        return resolve((isTypeScript(from ?? '') && findSource(request, from)) || request);
      } catch (thrown) {
        const source = findSource(request, from);
        if (source === undefined) throw thrown;
        return resolve(source);
      }
    };
    for (const extension of ['.ts', '.tsx', '.cts', '.mts'])
      Module._extensions[extension] = (module, path) => {
        const { code, isModule } = this.#read(path);
        module._compile(code, path, isModule ? 'module' : 'commonjs');
      };
  }

  /** Returns the source of the ES module that `import` gets for a URL. */
  #writeModule(url) {
    if (url === dasUrl) return writeDasModule(this.das);
    const path = fileURLToPath(url);
    if (/\.(?:json|node)$/.test(path)) return writeWrapper(path);
    const { code, isModule } = this.#read(path);
    return isModule ? code : writeWrapper(path, this.#listExports(path));
  }

  /** Returns the named exports of a CommonJS module. Node.js finds them with the same library, but only in the file on disk. */
  #listExports(path, seen = new Set()) {
    if (seen.has(path) || !isAbsolute(path) || /\.(?:json|node)$/.test(path)) return [];
    seen.add(path);
    const { code, isModule } = this.#read(path);
    if (isModule) return [];
    const { exports, reexports } = loadLibrary(this.channel, 'cjs-module-lexer').parse(code);
    const { resolve } = createRequire(path);
    return [...exports, ...reexports.flatMap((request) => this.#listExports(resolve(request), seen))];
  }
}

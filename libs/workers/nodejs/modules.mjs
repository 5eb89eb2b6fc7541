/**
 * Loads the modules of a script. ES modules are linked in memory. CommonJS modules use the loader of Node.js. Both can import `das` and
 * TypeScript files.
 */
import { existsSync, readFileSync, statSync } from 'node:fs';
import Module, { createRequire } from 'node:module';
import { dirname, relative, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { SourceTextModule, compileFunction, constants } from 'node:vm';
import { isTypeScript, needTypeScript, withoutTypes } from './typescript.mjs';

const looksLikeModule =
  /Cannot use import statement outside a module|Unexpected token 'export'|Cannot use 'import\.meta' outside a module|await is only valid/;
const endings = ['', '.ts', '.mts', '.cts', '.js', '.mjs', '.cjs', '.json', '/index.ts', '/index.js'];

/** Returns the exports of the script, and a function that changes an export of the module `das`. @throws errors of the script. */
export async function loadModules(head, tools) {
  // The entry file of a bundle can be JavaScript and import TypeScript files. So every bundle needs the compiler.
  if (isTypeScript(head.filename) || head.folder !== undefined) await needTypeScript(tools.channel);
  const loader = new Loader(head, tools);
  return {
    exported: await loader.start(head.filename, head.text),
    tell: (name, value) => loader.das.setExport(name, value),
  };
}

class Loader {
  #folder;
  #known = new Map();
  #context;

  constructor({ folder }, tools) {
    this.#folder = folder ?? process.cwd();
    this.#context = tools;
    this.das = tools.linking.synthetic('das', tools.das);
    this.#extendRequire();
  }

  async start(filename, text) {
    // The module `das` is linked even if the script does not import it, because its exports must be set for every part.
    await this.das.link(() => undefined);
    await this.das.evaluate();
    const path = resolve(this.#folder, filename);
    const code = this.#toJavaScript(path, text);
    if (this.#isModule(path, code)) return (await this.#evaluated(this.#sourceModule(path, code))).namespace;
    // Asynchronous code at the top level of the script can still throw an error after `require` has returned. `wait` also catches such
    // errors.
    return this.#context.wait(Promise.resolve(this.#required(path, code)));
  }

  #displayName(path) {
    const name = relative(this.#folder, path);
    return name.startsWith('..') ? path : name;
  }

  /** Returns the text as JavaScript. Also records the source, which stack traces need. */
  #toJavaScript(path, text) {
    const name = this.#displayName(path);
    const { code, map } = isTypeScript(path) ? withoutTypes(name, text) : { code: text };
    this.#context.sources.add(name, text, map);
    return code;
  }

  /**
   * Decides whether a file is an ES module, in the same way as Node.js: by its extension, or else by syntax that only ES modules can use.
   */
  #isModule(path, code) {
    if (/\.m[jt]s$/.test(path)) return true;
    if (/\.c[jt]s$/.test(path)) return false;
    try {
      compileFunction(code, wrapper, { filename: this.#displayName(path) });
      return false;
    } catch (fault) {
      return looksLikeModule.test(String(fault?.message));
    }
  }

  #sourceModule(path, code) {
    const made = new SourceTextModule(code, {
      identifier: this.#displayName(path),
      initializeImportMeta: (meta) =>
        Object.assign(meta, { url: pathToFileURL(path).href, filename: path, dirname: dirname(path) }),
      importModuleDynamically: async (specifier) => this.#evaluated(await this.#import(specifier, path)),
    });
    this.#known.set(path, made);
    return made;
  }

  async #evaluated(made) {
    if (made.status === 'unlinked') await made.link((specifier, from) => this.#import(specifier, this.#pathOf(from)));
    if (made.status === 'linked') await this.#context.wait(made.evaluate());
    if (made.status === 'evaluating') await this.#context.wait(made.evaluate());
    return made;
  }

  #pathOf({ identifier }) {
    return resolve(this.#folder, identifier);
  }

  /** Returns the imported module. The caller must link and evaluate the module, unless Node.js has already done this. */
  async #import(specifier, from) {
    if (specifier === 'das') return this.das;
    if (this.#context.linking.isBuiltin(specifier)) return this.#context.linking.builtin(specifier);
    const exported = await importPackage(specifier, from);
    if (exported !== undefined) return this.#context.linking.synthetic(specifier, spread(exported));
    const path = this.#resolved(specifier, from);
    const known = this.#known.get(path);
    if (known !== undefined) return known;
    const made = await this.#made(path);
    this.#known.set(path, made);
    return made;
  }

  async #made(path) {
    const { synthetic } = this.#context.linking;
    const require = createRequire(path);
    if (/\.(json|node)$/.test(path)) return synthetic(path, { default: require(path) });
    // Node.js itself loads packages. Only the files of the script are linked here.
    if (path.includes('/node_modules/'))
      return synthetic(path, spread(await this.#context.linking.foreign(pathToFileURL(path).href)));
    const code = this.#toJavaScript(path, readFileSync(path, 'utf8'));
    return this.#isModule(path, code) ? this.#sourceModule(path, code) : synthetic(path, spread(require(path)));
  }

  /**
   * Returns the path of an imported file or package. An import can omit the extension of a file, or name a TypeScript file with the
   * extension `.js`.
   * @throws the error of Node.js.
   */
  #resolved(specifier, from) {
    if (specifier.startsWith('file:')) return fileURLToPath(specifier);
    if (!/^(\.{0,2}\/|\.{1,2}$)/.test(specifier)) return createRequire(from).resolve(specifier);
    const path = resolve(dirname(from), specifier);
    const candidates = [...endings.map((ending) => path + ending), path.replace(/js$/, 'ts')];
    const file = candidates.find((candidate) => existsSync(candidate) && statSync(candidate).isFile());
    if (file !== undefined) return file;
    throw Object.assign(new Error(`Cannot find module '${specifier}' imported from ${this.#displayName(from)}`), {
      code: 'ERR_MODULE_NOT_FOUND',
    });
  }

  /** Runs the script as a CommonJS module. Node.js loads the required modules, but not `das` and TypeScript files. */
  #required(path, code) {
    const made = new Module(path);
    made.filename = path;
    made.paths = Module._nodeModulePaths(dirname(path));
    const run = compileFunction(code, wrapper, {
      filename: this.#displayName(path),
      importModuleDynamically: async (specifier) => this.#evaluated(await this.#import(specifier, path)),
    });
    run.call(made.exports, made.exports, createRequire(path), made, path, dirname(path));
    return made.exports;
  }

  #extendRequire() {
    const load = Module._load;
    Module._load = (request, ...more) => (request === 'das' ? this.#context.das : load(request, ...more));
    for (const ending of ['.ts', '.cts'])
      Module._extensions[ending] = (made, path) =>
        made._compile(this.#toJavaScript(path, readFileSync(path, 'utf8')), path);
  }
}

/** After these errors, the rules of `require` may still find the module. For example, they add the extension to `lodash/get`. */
const unresolved = /^ERR_(MODULE_NOT_FOUND|UNSUPPORTED_DIR_IMPORT|PACKAGE_PATH_NOT_EXPORTED|UNKNOWN_FILE_EXTENSION)$/;

/**
 * Imports a package as Node.js would in the file `from`. The rules of `require` would miss packages that only export ES modules. Returns
 * undefined for other specifiers, and if Node.js does not find the package.
 */
async function importPackage(specifier, from) {
  if (/^([./#]|file:)|\.(json|node)$/.test(specifier)) return undefined;
  const options = { filename: from, importModuleDynamically: constants.USE_MAIN_CONTEXT_DEFAULT_LOADER };
  try {
    return await compileFunction('return import(name)', ['name'], options)(specifier);
  } catch (thrown) {
    if (unresolved.test(thrown?.code)) return undefined;
    throw thrown;
  }
}

const wrapper = ['exports', 'require', 'module', '__filename', '__dirname'];

/** Returns the exports of a CommonJS module as an object of named exports. */
function spread(value) {
  const members = typeof value === 'object' || typeof value === 'function' ? { ...value } : {};
  return { ...members, default: value?.default ?? value };
}

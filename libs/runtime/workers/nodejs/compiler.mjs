/** Compiles TypeScript files as `tsc` does in their project. The worker does this itself, because only workers may parse the code of users. */
import { SourceMap } from 'node:module';
import { pathToFileURL } from 'node:url';
import { hasModuleSyntax } from './formats.mjs';
import { createProgram } from './programs.mjs';
import { findConfig, readOptions } from './tsconfig-files.mjs';

export class Compiler {
  #compiled = new Map();
  #parsed = new Map();
  #projects = [];

  /** `root`: see {@link findConfig}. `readText` returns the text of a file, or undefined if the text on disk counts. */
  constructor(ts, root, readText) {
    this.ts = ts;
    this.root = root;
    this.readText = readText;
    process.setSourceMapsEnabled(true);
  }

  /**
   * Returns the `code` of a file, and whether it `isModule`. The first call decides the format, so that a file has one instance.
   * @throws SyntaxError; Error if the file or its tsconfig.json cannot be read.
   */
  compile(path) {
    if (!this.#compiled.has(path)) this.#compiled.set(path, this.#compileOnce(path));
    return this.#compiled.get(path);
  }

  #compileOnce(path) {
    const project = this.#findProject(path);
    const source = project.program.getSourceFile(path);
    if (source === undefined) throw new Error(`${path} cannot be read`);
    checkSyntax(this.ts, project.program, source);
    const isModule = this.#isModule(project, source);
    if (isModule) return { code: this.#emit(project, source, true), isModule };
    const code = this.#emit(project, source, false);
    if (path.endsWith('.cts') || !hasModuleSyntax(code)) return { code, isModule: false };
    // The file uses `import.meta` or `await` at its top level. Its default imports need the other files as ES modules too.
    project.usesModules = true;
    return { code: this.#emit(project, source, true), isModule: true };
  }

  /** As in a build, a file gets the options of the project that imports it. A file of a package has its own project. */
  #findProject(path) {
    const { ts } = this;
    const known = this.#projects.find(({ program }) => {
      const source = program.getSourceFile(path);
      return source !== undefined && !program.isSourceFileFromExternalLibrary(source);
    });
    if (known !== undefined) return known;
    const config = findConfig(ts, path, this.root);
    const options = config === undefined ? {} : readOptions(ts, config, path);
    const module = options.module ?? ts.ModuleKind.ESNext;
    const project = { ...createProgram(ts, path, options, (file, how) => this.#parse(file, how)), module };
    this.#projects.push(project);
    return project;
  }

  #parse(path, how) {
    const { ts } = this;
    if (this.#parsed.has(path)) return this.#parsed.get(path);
    const text = this.readText(path) ?? ts.sys.readFile(path);
    if (text === undefined) return undefined;
    const source = ts.createSourceFile(path, text, { ...how, jsDocParsingMode: ts.JSDocParsingMode.ParseNone });
    // Programs share only declarations, because the compiler stores facts about a source file that depend on the options.
    if (source.isDeclarationFile) this.#parsed.set(path, source);
    return source;
  }

  #isModule({ module, usesModules }, source) {
    const { ts } = this;
    const path = source.fileName;
    if (/\.[cm]ts$/.test(path)) return path.endsWith('.mts');
    const assignsExports = source.statements.some((node) => ts.isExportAssignment(node) && node.isExportEquals);
    if (assignsExports || !ts.isExternalModule(source)) return false;
    if (usesModules) return true;
    const { ES2015, ESNext, Node16, NodeNext } = ts.ModuleKind;
    if (module < Node16 || module > NodeNext) return module >= ES2015;
    const rules = { module, moduleResolution: ts.ModuleResolutionKind.NodeNext };
    return ts.getImpliedNodeFormatForFile(path, undefined, ts.sys, rules) === ESNext;
  }

  #emit({ program, transformer, module }, source, isModule) {
    const { CommonJS, ESNext, NodeNext } = this.ts.ModuleKind;
    // NodeNext takes the format from the file. Unlike CommonJS, it does not turn `import()` into `require`.
    program.getCompilerOptions().module = module === CommonJS && !isModule ? CommonJS : NodeNext;
    source.impliedNodeFormat = isModule ? ESNext : CommonJS;
    const output = { code: '', map: '{}' };
    const write = (name, text) => (output[name.endsWith('.map') ? 'map' : 'code'] = text);
    const { emitSkipped } = program.emit(source, write, undefined, false, { after: [transformer] });
    if (emitSkipped || output.code === '') throw new Error(`TypeScript emits no code for ${source.fileName}`);
    const map = JSON.stringify({ ...JSON.parse(output.map), sources: [pathToFileURL(source.fileName).href] });
    const comment = `//# sourceMappingURL=data:application/json;base64,${Buffer.from(map).toString('base64')}`;
    return output.code.slice(0, output.code.lastIndexOf('//# sourceMappingURL=')) + comment;
  }
}

/** @throws SyntaxError with the file and the position. */
function checkSyntax(ts, program, source) {
  const reject = (start, message) => {
    const { line, column } = findPlace(source, start);
    throw new SyntaxError(`${source.fileName}:${line}:${column}: ${message}`);
  };
  const [fault] = program.getSyntacticDiagnostics(source);
  if (fault !== undefined) reject(fault.start, ts.flattenDiagnosticMessageText(fault.messageText, ' '));
  if (program.getCompilerOptions().experimentalDecorators) return;
  // Only the check of types reports such a decorator. The emitted code would lack it.
  const find = (node) => (ts.isParameter(node) && node.modifiers?.find(ts.isDecorator)) || ts.forEachChild(node, find);
  const decorator = find(source);
  if (decorator === undefined) return;
  const advice = 'set "experimentalDecorators" in tsconfig.json, and include that file in a sandbox job';
  reject(decorator.getStart(source), `a parameter has a decorator; ${advice}`);
}

function findPlace(source, start) {
  const { line, character } = source.getLineAndCharacterOfPosition(start);
  return { line: line + 1, column: character + 1 };
}

/**
 * Compiles a text without its project, for a search of its exports. `locate` translates a position in `code` to one in the text.
 * @throws SyntaxError, whose `place` is the position of the error.
 */
export function compileAlone(ts, text) {
  const compilerOptions = { module: 'preserve', target: 'es2022', experimentalDecorators: true, sourceMap: true };
  const output = ts.transpileModule(text, { compilerOptions, fileName: 'script.ts', reportDiagnostics: true });
  const fault = output.diagnostics.find(({ file }) => file !== undefined);
  if (fault !== undefined) {
    const error = new SyntaxError(ts.flattenDiagnosticMessageText(fault.messageText, ' '));
    throw Object.assign(error, { place: findPlace(fault.file, fault.start) });
  }
  const map = new SourceMap(JSON.parse(output.sourceMapText));
  const locate = ({ line, column }) => {
    const entry = map.findEntry(line - 1, column);
    return 'originalLine' in entry ? { line: entry.originalLine + 1, column: entry.originalColumn } : { line, column };
  };
  return { code: output.outputText, locate };
}

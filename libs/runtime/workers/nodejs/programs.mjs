/**
 * Creates what TypeScript calls a program: a file with all files that it imports. The emitted code depends on them. For example, an imported
 * name disappears if it is an interface, and the metadata of a decorator names the type of an enum.
 */
import { existsSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { dirname, relative } from 'node:path';

/** The worker emits one file at a time, in memory, and checks no types. */
const fixedOptions = {
  noCheck: true,
  noLib: true,
  lib: undefined,
  types: [],
  allowJs: false,
  checkJs: false,
  noEmit: false,
  noEmitOnError: false,
  emitDeclarationOnly: false,
  declaration: false,
  declarationMap: false,
  composite: false,
  incremental: false,
  outFile: undefined,
  importHelpers: false,
  noEmitHelpers: false,
  preserveConstEnums: true,
  rewriteRelativeImportExtensions: false,
  sourceMap: true,
  inlineSourceMap: false,
  inlineSources: false,
  sourceRoot: undefined,
  mapRoot: undefined,
};

/** Replaces the standard library, which is large. The metadata of decorators needs only arrays; it finds other globals at run time. */
const globals = { path: '/das-globals.d.ts', text: 'interface Array<T> {} interface ReadonlyArray<T> {}' };

/** Returns a program, and a transformer for its imports. `readSource` returns a parsed file, or undefined if it does not exist. */
export function createProgram(ts, path, projectOptions, readSource) {
  const { ES2015, ES2022 } = ts.ScriptTarget;
  // Newer targets keep syntax that Node.js lacks, such as decorators.
  const target = Math.max(ES2015, Math.min(projectOptions.target ?? ES2022, ES2022));
  const moduleDetection = ts.ModuleDetectionKind.Legacy;
  const options = { ...projectOptions, ...fixedOptions, target, moduleDetection };
  const resolve = createResolver(ts, projectOptions);
  const host = {
    ...ts.createCompilerHost(options),
    getSourceFile: (file, how) =>
      file === globals.path ? ts.createSourceFile(file, globals.text, how) : readSource(file, how),
    resolveModuleNameLiterals: (literals, _file, _reference, _options, source) => {
      const readsPackages = needsPackageTypes(ts, source, options);
      return literals
        .map(({ text }) => resolve(text, source.fileName))
        .map((found) => ({ resolvedModule: readsPackages || !found?.isExternalLibraryImport ? found : undefined }));
    },
  };
  return {
    program: ts.createProgram([globals.path, path], options, host),
    transformer: createAliasTransformer(ts, resolve),
  };
}

/** The rules for bundlers accept every import that the other rules of TypeScript accept. */
function createResolver(ts, projectOptions) {
  const rules = { module: ts.ModuleKind.Preserve, moduleResolution: ts.ModuleResolutionKind.Bundler };
  const customConditions = ['node', ...(projectOptions.customConditions ?? [])];
  const options = { ...projectOptions, ...rules, customConditions, configFile: projectOptions.configFile };
  const cache = ts.createModuleResolutionCache('/', (name) => name, options);
  return (specifier, file) => ts.resolveModuleName(specifier, file, options, ts.sys, cache).resolvedModule;
}

/**
 * The declarations of packages can take seconds to read. They matter for the metadata of decorators and for exports of imported names. With
 * `isolatedModules`, the project marks the types among those names itself.
 */
function needsPackageTypes(ts, source, options) {
  if (options.isolatedModules || options.verbatimModuleSyntax) return false;
  const hasDecorator = (node) => ts.isDecorator(node) || ts.forEachChild(node, hasDecorator);
  if (source.isDeclarationFile || source.statements.some(ts.isExportDeclaration)) return true;
  return options.emitDecoratorMetadata === true && hasDecorator(source) === true;
}

/** Replaces the specifiers that only TypeScript can resolve by relative paths, as `nest build` does for `paths` and `baseUrl`. */
function createAliasTransformer(ts, resolve) {
  const isRequire = (node) => ts.isIdentifier(node) && node.text === 'require';
  const isLoadingCall = (node) =>
    ts.isCallExpression(node) && (node.expression.kind === ts.SyntaxKind.ImportKeyword || isRequire(node.expression));
  const hasSpecifier = (node) => ts.isImportDeclaration(node) || ts.isExportDeclaration(node) || isLoadingCall(node);
  return (context) => (source) => {
    const visit = (node, parent) => {
      if (!ts.isStringLiteral(node)) return ts.visitEachChild(node, (child) => visit(child, node), context);
      const isAlias = hasSpecifier(parent) && !/^(?:[./]|das$)/.test(node.text) && !isBuiltin(node.text);
      const path = isAlias ? toProjectPath(resolve(node.text, source.fileName), source.fileName) : undefined;
      return path === undefined ? node : ts.factory.createStringLiteral(path);
    };
    return visit(source, source);
  };
}

function toProjectPath(found, importer) {
  if (found === undefined || found.isExternalLibraryImport) return undefined;
  const path = found.resolvedFileName.replace(/\.d\.([cm]?)ts$/, '.$1js');
  // Declarations without code describe a package.
  return path === found.resolvedFileName || existsSync(path) ? `./${relative(dirname(importer), path)}` : undefined;
}

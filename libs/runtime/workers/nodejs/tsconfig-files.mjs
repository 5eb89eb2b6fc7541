/** Finds the options with which the project of a TypeScript file builds it. */
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';

/** These errors do not affect a single file: an unknown option of another version (5023, 5025), and no input files (18002, 18003). */
const harmlessErrors = new Set([5023, 5025, 18_002, 18_003]);

/** Returns the path of the nearest tsconfig.json. For a file in the folder `root`, the search ends there. */
export function findConfig(ts, file, root) {
  const folder = dirname(file);
  const path = join(folder, 'tsconfig.json');
  if (ts.sys.fileExists(path)) return path;
  return folder === root || folder === file ? undefined : findConfig(ts, folder, root);
}

/**
 * Returns the options for a file. A tsconfig.json with `references`, as in Nx, leaves them to the referenced project that includes the file.
 * @throws Error if a configuration is invalid.
 */
export function readOptions(ts, config, file) {
  const nearest = parseConfig(ts, config, false);
  for (const reference of nearest.projectReferences ?? []) {
    const path = ts.resolveProjectReferencePath(reference);
    const isBeside = dirname(path) === dirname(config) && ts.sys.fileExists(path);
    const project = isBeside ? parseConfig(ts, path, true) : undefined;
    if (project?.fileNames.includes(file)) return addOldDefaults(ts, project.options, config);
  }
  return addOldDefaults(ts, nearest.options, config);
}

/** Without `listsFiles`, the folders of the project are not searched, which would be slow on a remote node. */
function parseConfig(ts, path, listsFiles) {
  const reject = ({ messageText }) => {
    const reason = ts.flattenDiagnosticMessageText(messageText, ' ');
    throw new Error(`${path} cannot be used: ${reason} Correct it, or include the missing file in the job.`);
  };
  const host = { ...ts.sys, onUnRecoverableConfigFileDiagnostic: reject };
  if (!listsFiles) host.readDirectory = () => [];
  const parsed = ts.getParsedCommandLineOfConfigFile(path, undefined, host);
  const error = ts.getConfigFileParsingDiagnostics(parsed).find(({ code }) => !harmlessErrors.has(code));
  return error === undefined ? parsed : reject(error);
}

/** TypeScript 6 has changed defaults that affect the emitted code. A project with an older compiler keeps the old ones. */
function addOldDefaults(ts, options, config) {
  if (!(readCompilerVersion(ts, config) < 6)) return options;
  const { ModuleKind, ScriptTarget } = ts;
  const followsNode = options.module >= ModuleKind.Node16 && options.module <= ModuleKind.NodeNext;
  const target = options.target ?? (followsNode ? ScriptTarget.ES2022 : ScriptTarget.ES5);
  const module = options.module ?? (target < ScriptTarget.ES2015 ? ModuleKind.CommonJS : ModuleKind.ES2015);
  return { esModuleInterop: module >= ModuleKind.Node16, ...options, target, module };
}

/** Returns the major version of the project's own compiler, or NaN if none is installed. */
function readCompilerVersion(ts, config) {
  const folders = createRequire(config).resolve.paths('typescript') ?? [];
  const manifest = folders.map((folder) => join(folder, 'typescript/package.json')).find(ts.sys.fileExists);
  return Number.parseInt(manifest && ts.readConfigFile(manifest, ts.sys.readFile).config?.version, 10);
}

/* Packs the code of a sandbox job with the files that it needs, by the same rules as `das run --sandbox`. It needs no `das`. */
import { join, relative } from 'node:path';
import { type FoundFile, type LocalObject, type UnlinkedFile, encodeBundle, readBundle } from '@das/bundles';
import {
  type ImportGraph,
  addPackageFiles,
  findIncludedFiles,
  followApplication,
  followImports,
  needsFiles,
  placeModules,
} from '@das/sent-files';
import { functionFile, toSubmittedCode } from '../code.js';
import { type GeneratedScript, type Launch, isGenerated, isUrl } from '../launcher.js';
import type { PlaceOptions, Script } from '../types.js';
import { findModuleFile } from './module-file.js';
import { type ProcessContext, resolveIncludes } from './process-context.js';
import { listWithheld } from './sent-variables.js';
import type { Warn } from './warnings.js';

/** The context in which code is packed. */
export interface Packing {
  readonly processContext: ProcessContext;
  readonly warn: Warn;
}

/** A bundle that can be uploaded several times. */
export interface PackedBundle {
  readonly digest: string;
  readonly encode: () => Iterable<Uint8Array> | AsyncIterable<Uint8Array>;
  readonly objects: readonly LocalObject[];
}

/** One version of the code. */
export interface CodeVersion {
  /** The field `code` of a submission, without the digest of the bundle. */
  readonly fields: object;
  /** Undefined if the code is a single text. */
  readonly bundle?: PackedBundle;
}

/**
 * Reads the code. `file` gets the layer with the packages. For a pool, it gets all other bytes too, because a rebuild can replace the files while the pool lives.
 * @throws TypeError, UsageError if a file cannot or may not be sent.
 */
export async function packCode(
  given: Exclude<Launch['code'], Script>,
  options: PlaceOptions,
  { processContext, warn }: Packing,
  file: UnlinkedFile,
): Promise<CodeVersion> {
  const { folder, variables } = processContext;
  const code = isUrl(given) ? findModuleFile(given) : toGenerated(given);
  const module = typeof code === 'string' ? code : code.module?.file;
  const paths = resolveIncludes(options, processContext);
  const included = await findIncludedFiles(folder, paths, warn);
  const { leftOut = [], ...graph } = await follow(code, processContext, included);
  const fields = { language: 'javascript', filename: functionFile };
  const hasFiles = graph.modules.length + graph.packages.length + included.length > 0;
  const sandbox = { hasFiles, leftOut: leftOut.map((pattern) => relative(folder, pattern)) };
  const gaps = { ...(isGenerated(given) && listWithheld(options, processContext)), sandbox };
  if (typeof code !== 'string' && !hasFiles) return { fields: { ...fields, text: code.createText('', gaps) } };
  const placed = placeModules(graph, folder, included);
  const named = [folder, ...(module === undefined ? [] : [module]), ...paths];
  const files = await addPackageFiles(placed, { env: variables, named, field: 'include' });
  const entry = relative(placed.root, typeof code === 'string' ? code : join(folder, functionFile));
  const texts = typeof code === 'string' ? [] : [code.createText(relative(folder, module ?? folder), gaps)];
  const generated = texts.map((text) => ({ path: entry, executable: false, data: Buffer.from(text) }));
  const copies = isGenerated(given) ? file : undefined;
  const bundle = await readBundle(files, { entry, generated, copies, layer: file });
  const encode = copies ? (await copies.append(encodeBundle(bundle))).read : encodeBundle.bind(undefined, bundle);
  return { fields: { ...fields, entry }, bundle: { digest: bundle.digest, objects: bundle.objects, encode } };
}

function toGenerated(code: GeneratedScript | ((...args: never) => unknown)): GeneratedScript {
  if (isGenerated(code)) return code;
  const { text } = toSubmittedCode(code);
  return { source: text, createText: () => text };
}

/** A generated script has no file. It finds its imports as if it were in `folder`. */
async function follow(
  code: GeneratedScript | string,
  { folder, variables: env }: ProcessContext,
  included: readonly FoundFile[],
): Promise<ImportGraph & { readonly leftOut?: readonly string[] }> {
  if (typeof code === 'string') return followImports(code);
  const { module, source = '' } = code;
  if (module !== undefined) {
    const graph = await followApplication(module.file, {
      cwd: folder,
      env,
      included: included.map(({ full }) => full),
    });
    return { ...graph, packages: [...graph.packages, ...module.packages.map((name) => ({ name, by: module.file }))] };
  }
  const graph = await followImports(join(folder, functionFile), { text: source });
  return needsFiles(graph)
    ? { ...graph, modules: graph.modules.slice(1) }
    : { modules: [], configuration: [], packages: [] };
}

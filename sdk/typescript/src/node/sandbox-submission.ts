/* Packs the code of a sandbox job with the files that it needs, by the same rules as `das run --sandbox`. It needs no `das`. */
import { join, relative } from 'node:path';
import { ProblemError } from '@das/api-client';
import { type LocalBundle, encodeBundle, readBundle } from '@das/bundles';
import { api } from '@das/contracts';
import {
  type ImportGraph,
  addPackageFiles,
  findIncludedFiles,
  followImports,
  needsFiles,
  placeModules,
} from '@das/sent-files';
import { functionFile, toSubmittedCode } from '../code.js';
import type { Connection } from '../connection.js';
import { type GeneratedScript, type Launch, isGenerated, isText, isUrl } from '../launcher.js';
import { storeFile } from '../pool/objects.js';
import { type PackedCode, assembleSubmission, createSubmission } from '../submission.js';
import type { Script } from '../types.js';
import { findModuleFile } from './module-file.js';
import { type ProcessContext, resolveIncludes, selectVariables } from './process-context.js';
import type { Warn } from './warnings.js';

/** The context in which the code of one job is packed. */
export interface Packing {
  readonly connection: Connection;
  readonly processContext: ProcessContext;
  readonly warn: Warn;
  readonly signal: AbortSignal;
}

/** Returns the body of the submission, and stores its large files. @throws TypeError, UsageError if a file cannot or may not be sent. */
export async function createSandboxSubmission(
  { code, options: given, lines }: Launch,
  packing: Packing,
): Promise<object> {
  const { sandbox: _, include = [], env, ...others } = given;
  const options = { ...others, ...(env && { env: selectVariables(env, packing.processContext).values }) };
  if (!isText(code)) return assembleSubmission(options, await packOwnCode(code, include, packing), lines);
  // A text can come from a stranger, so its imports select no file of this machine.
  if (include.length > 0)
    throw new TypeError('a text in a sandbox takes its files from its field `files`, not from `include`');
  return createSubmission(options, code, lines);
}

async function packOwnCode(
  given: Exclude<Launch['code'], Script>,
  include: readonly string[],
  packing: Packing,
): Promise<PackedCode> {
  const { folder, variables } = packing.processContext;
  const code = isUrl(given) ? findModuleFile(given) : toGenerated(given);
  const file = typeof code === 'string' ? code : code.module?.file;
  const graph = typeof code === 'string' ? followImports(code) : followGenerated(code, folder);
  if (typeof code !== 'string' && graph.modules.length + graph.packages.length + include.length === 0)
    return { fields: { language: 'javascript', filename: functionFile, text: code.createText('') } };
  const paths = resolveIncludes({ include }, packing.processContext);
  const placed = placeModules(graph, folder, await findIncludedFiles(folder, paths, packing.warn));
  const named = [folder, ...(file === undefined ? [] : [file]), ...paths];
  const files = await addPackageFiles(placed, { env: variables, named, field: 'include', note: packing.warn });
  const entry = relative(placed.root, typeof code === 'string' ? code : join(folder, functionFile));
  const generated = typeof code === 'string' ? [] : [code.createText(relative(folder, file ?? folder))];
  const inputs = generated.map((text) => ({ path: entry, executable: false, data: Buffer.from(text) }));
  return sendBundle(await readBundle(files, entry, inputs), entry, packing);
}

function toGenerated(code: GeneratedScript | ((...args: never) => unknown)): GeneratedScript {
  if (isGenerated(code)) return code;
  const { text } = toSubmittedCode(code);
  return { source: text, createText: () => text };
}

/** A generated script has no file. It finds its imports as if it were in `folder`. */
function followGenerated({ module, source = '' }: GeneratedScript, folder: string): ImportGraph {
  if (module !== undefined) {
    const graph = followImports(module.file);
    return { ...graph, packages: [...graph.packages, ...module.packages.map((name) => ({ name, by: module.file }))] };
  }
  const graph = followImports(join(folder, functionFile), { text: source });
  return needsFiles(graph)
    ? { ...graph, modules: graph.modules.slice(1) }
    : { modules: [], configuration: [], packages: [] };
}

/**
 * If the cluster has the bundle already, the submission contains only its digest. Its large files are separate objects with their own
 * lifetime, so they are checked in both cases.
 */
async function sendBundle(bundle: LocalBundle, entry: string, { connection, signal }: Packing): Promise<PackedCode> {
  const fields = { language: 'javascript', filename: functionFile, entry };
  for (const { sha256, path } of bundle.objects) await storeFile(connection, sha256, path, signal);
  try {
    await connection.call(api.findCode, { digest: bundle.digest }, { signal });
    return { fields: { ...fields, bundle: bundle.digest } };
  } catch (thrown) {
    if (!(thrown instanceof ProblemError) || thrown.problem.status !== 404) throw thrown;
  }
  return { fields, archive: new Blob([...encodeBundle(bundle)]) };
}

/* Describes the code of a workspace job twice: for the cluster, and for the manifest, with which a node checks what the cluster sends it. */
import { readFile } from 'node:fs/promises';
import { basename, dirname } from 'node:path';
import { sha256 } from '@das/bundles';
import { withUnixLines, findLanguage, hasTrait, runtimes } from '@das/contracts';
import { findShellProgram, selectWorkerFlags } from '@das/platform/basics';
import type { WorkspaceManifest } from '@das/local-workspaces';
import { functionFile, toSubmittedCode } from '../code.js';
import { WorkspaceError } from '../errors.js';
import { type Launch, isGenerated, isUrl } from '../launcher.js';
import { findModuleFile } from './module-file.js';
import type { ProcessContext } from './process-context.js';
import { listWithheld } from './sent-variables.js';

interface WorkspaceCode {
  /** The field `code` of the submission. */
  readonly submitted: { readonly language: string; readonly filename: string; readonly text: string };
  readonly manifest: Pick<WorkspaceManifest, 'code' | 'codeFolder' | 'interpreter' | 'shellText'> & {
    interpreterFlags?: string[];
  };
}

/** A function and a text have no file, so they find their packages from the current folder. @throws TypeError, WorkspaceError. */
export async function describeWorkspaceCode(
  { code, options }: Pick<Launch, 'code' | 'options'>,
  processContext: ProcessContext,
): Promise<WorkspaceCode> {
  if (isUrl(code)) {
    const file = findModuleFile(code);
    const text = await readFile(file, 'utf8');
    return describeScript({ language: 'javascript', filename: basename(file), text }, dirname(file), processContext);
  }
  if (typeof code === 'object' && !isGenerated(code) && code.files !== undefined)
    throw new TypeError('`files` needs a sandbox; without one, the script reads the files of the current folder');
  const gaps = isGenerated(code) && options.env !== undefined ? listWithheld(options, processContext) : {};
  const submitted = isGenerated(code)
    ? { language: 'javascript', filename: functionFile, text: code.createText(code.module?.file ?? '', gaps) }
    : toSubmittedCode(code);
  return hasTrait(submitted.language, 'runsCommand')
    ? describeCommand(submitted)
    : describeScript(submitted, processContext.folder, processContext);
}

function describeScript(
  submitted: WorkspaceCode['submitted'],
  codeFolder: string,
  { folder, variables }: ProcessContext,
): WorkspaceCode {
  const language = findLanguage(submitted.language) ?? 'javascript';
  const isNode = hasTrait(language, 'runsInNode');
  const name = runtimes[language].interpreter!;
  const interpreter = isNode ? process.execPath : findShellProgram(name, folder, variables['PATH']);
  if (interpreter === undefined) throw new WorkspaceError(`the script needs ${name}, which is not on the PATH`);
  const code = { language, filename: submitted.filename, digest: sha256(submitted.text) } as const;
  const flags = isNode && { interpreterFlags: selectWorkerFlags(process.execArgv) };
  return { submitted, manifest: { code, codeFolder, interpreter, ...flags } };
}

function describeCommand(submitted: WorkspaceCode['submitted']): WorkspaceCode {
  const { filename, text } = submitted;
  const command = { run: 'shell' as const, words: [] };
  const code = { language: 'command', filename, digest: sha256(withUnixLines(text)), command } as const;
  return { submitted, manifest: { code, shellText: text } };
}

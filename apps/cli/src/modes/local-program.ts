import { constants } from 'node:fs';
import { access, open, readdir, realpath } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { chooseEntry, isOutside } from '@das/bundles';
import { languages, listExtensions } from '@das/contracts';
import { checkSentFiles } from '@das/sent-files';
import { UsageError } from '../core/parse.js';
import { checkCodeOptions, isFolder, withUsageError } from '../input/code.js';
import {
  type Program,
  checkScriptArguments,
  isCommand,
  resolveCommand,
  resolveFile,
  splitProgram,
} from '../input/program.js';
import type { ProgramPlan } from '../plan/program.js';
import type { ProcessIo } from '../process-io.js';

/** Returns the script, program or command of a workspace job. Only the file that the user has named is read. @throws UsageError. */
export async function resolveLocalProgram(
  words: readonly string[],
  plan: ProgramPlan,
  io: ProcessIo,
): Promise<Program> {
  const split = splitProgram(words, plan);
  if (!Array.isArray(split)) return split;
  const [script, ...more] = split;
  const path = resolve(io.cwd, script);
  const isWhole = await isFolder(path);
  checkCodeOptions({ entry: plan.entry }, isWhole);
  if (isWhole) checkScriptArguments(script, more, plan);
  else if (await isCompiled(path))
    return resolveCommand(true, [script.includes('/') ? script : `./${script}`, ...more], plan);
  const name = isWhole ? await findEntry(script, path, plan) : basename(path);
  const shown = isWhole ? join(script, name) : script;
  await checkSentFiles([resolve(io.cwd, shown)], io.env, 'SCRIPT');
  const program = await resolveFile(shown, more, plan, io);
  const located = locate(program, isWhole ? path : dirname(path), name);
  return isWhole || isCommand(program) ? located : withRealPath(located, path);
}

function locate({ code, spec, fallback, ...rest }: Program, folder: string, filename: string): Program {
  return {
    ...rest,
    code: { ...code, filename },
    spec: { ...spec, code: { ...(spec['code'] as object), filename } },
    folder,
    fallback: fallback && locate(fallback, folder, filename),
  };
}

/** Python and Node.js look for modules next to the target of a link, but a program keeps the name by which it was called. */
async function withRealPath(script: Program, path: string): Promise<Program> {
  const real = await realpath(path).catch(() => path);
  return { ...locate(script, dirname(real), basename(real)), fallback: script.fallback };
}

async function isCompiled(path: string): Promise<boolean> {
  try {
    await access(path, constants.X_OK);
    await using file = await open(path);
    return (await file.read(Buffer.alloc(4), 0, 4, 0)).buffer.toString('latin1') === '\u007FELF';
  } catch {
    return false;
  }
}

async function findEntry(shown: string, folder: string, { entry, language }: ProgramPlan): Promise<string> {
  if (entry !== undefined && isOutside(join(entry)))
    throw new UsageError(`${entry} is outside the folder ${shown}`, { field: '--entry' });
  if (entry !== undefined) return join(entry);
  const extensions = languages.filter((one) => one === (language ?? one)).flatMap(listExtensions);
  return withUsageError(shown, async () => chooseEntry(await readdir(folder), undefined, extensions));
}

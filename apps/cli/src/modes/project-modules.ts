/* Finds the modules of the project that count as the code of a workspace job (ADR 26). */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { detectLanguage, hasTrait } from '@das/contracts';
import { tryOr } from '@das/kernel';
import { type LocalJobRecord, NamedFiles, hashModule } from '@das/local-workspaces';
import { followImports } from '@das/sent-files';
import { type PythonSetup, followPythonImports } from './python-imports.js';

type Job = PythonSetup & Pick<LocalJobRecord, 'code' | 'codeFolder' | 'shellText' | 'params'>;

/** Returns the field `modules` of a manifest. A resubmission with the stored script also has the modules of the `earlier` job. */
export async function describeModules(job: Job, earlier?: LocalJobRecord): Promise<LocalJobRecord['modules']> {
  const paths = new Set(Object.keys(earlier?.modules ?? {}));
  const scripts = listScripts(job);
  for (const script of scripts) {
    const language = job.code.command === undefined ? job.code.language : detectLanguage(script);
    if (hasTrait(language, 'usesPythonPackages')) for (const path of followPythonImports(script, job)) paths.add(path);
    if (hasTrait(language, 'hasTraceableImports')) for (const path of await followWorkspaces(script)) paths.add(path);
  }
  const modules = [...paths.difference(new Set(scripts))];
  return modules.length === 0 ? undefined : Object.fromEntries(modules.map((path) => [path, hashModule(path)]));
}

function listScripts(job: Job): string[] {
  const { code, codeFolder } = job;
  if (code.command === undefined) return codeFolder === undefined ? [] : [join(codeFolder, code.filename)];
  return code.command.once === true ? [] : new NamedFiles(job, false).findFixedInputs().map(({ path }) => path);
}

/** A package that is a link to another folder, as in a monorepo, belongs to the project. */
async function followWorkspaces(script: string): Promise<string[]> {
  const entries = new Set([script]);
  const modules: string[] = [];
  for (const entry of entries) {
    // A script that a program has given as text has no file.
    const graph = await followImports(entry).catch(() => undefined);
    modules.push(...(graph?.modules ?? []));
    for (const { name, by } of graph?.packages ?? []) {
      const path = tryOr(() => createRequire(by).resolve(name), '');
      if (path.startsWith('/') && !path.includes('/node_modules/')) entries.add(path);
    }
  }
  return modules.filter((path) => !path.includes('/node_modules/'));
}

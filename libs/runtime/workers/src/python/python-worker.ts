import { hasTrait } from '@das/contracts';
import { type FieldUse, runsItems } from '@das/contracts/parallel';
import { formatGroup } from '../command/groups.js';
import { parseWords } from '../command/placeholders.js';
import { type ShellTemplate, compileShell, findShellFields, hasShellSyntax } from '../command/shell-template.js';
import type { ScriptFailure } from '../core/failures.js';
import type { Inspection, ScriptJob, ScriptText } from '../ports/script.js';
import { FramedWorker } from '../protocol/framed-worker.js';
import type { CommandHead } from './heads.js';

type Template = Omit<CommandHead, keyof ScriptJob> & Pick<ShellTemplate, 'text' | 'fault'>;

/**
 * A worker for Python scripts and commands. This class adds only what commands need, and passes scripts on to {@link FramedWorker}
 * unchanged. It parses the placeholders of a command, so that the Python process needs no parser for shell text.
 */
export class PythonWorker extends FramedWorker {
  override async inspect(code: ScriptText, folder?: string): Promise<Inspection> {
    if (!hasTrait(code.language, 'runsCommand')) return super.inspect(code, folder);
    const uses = findShellFields(code.text);
    const inspection = await this.#inspectShell(code, uses, folder);
    const mayBeCause = ({ name, kind }: FieldUse): boolean => kind === 'possible' && hasShellSyntax(name);
    if (inspection.fault === undefined || !uses.some(mayBeCause)) return inspection;
    // `echo {price (EUR)}` is valid only if the name is a field.
    return this.#inspectShell(
      code,
      uses.map((use) => (mayBeCause(use) ? { ...use, kind: 'required' } : use)),
      folder,
    );
  }

  async #inspectShell(code: ScriptText, fieldUses: readonly FieldUse[], folder?: string): Promise<Inspection> {
    const fields = fieldUses.flatMap(({ name, kind }) => (kind === 'required' ? [name] : []));
    const { text, notes, fault } = compileShell(code.text, { fields });
    const inspection = await super.inspect({ ...code, text }, folder);
    // The message of the shell has priority, because it names the line.
    if (inspection.fault === undefined) return fault === undefined ? { ...inspection, notes, fieldUses } : { fault };
    const line = code.text.split('\n')[inspection.fault.line - 1] ?? '';
    return { fault: { ...inspection.fault, text: line.slice(0, 300) } };
  }

  override async load(script: ScriptJob): Promise<ScriptFailure | undefined> {
    if (script.command === undefined) return super.load(script);
    const { fault, ...template } = createTemplate(script, script.command);
    if (fault !== undefined) return { message: `the command cannot be parsed: ${fault.message}` };
    return super.load({ ...script, ...template });
  }
}

function createTemplate(
  { text, fields = [] }: ScriptJob,
  { run, words, once, values }: NonNullable<ScriptJob['command']>,
): Template {
  // A command that runs once has no items, so {} has no special meaning in it.
  if (once === true) return { text, variables: {}, words: words.map((word) => [word]) };
  const rules = { fields, values };
  if (run !== 'shell')
    return { text, variables: {}, words: parseWords(words, run === 'words' ? words[0] : undefined, rules) };
  const { groups, ...template } = compileShell(text, rules);
  return { ...template, groups: groups.map(formatGroup), words: [], runsItems: runsItems(text, values) };
}

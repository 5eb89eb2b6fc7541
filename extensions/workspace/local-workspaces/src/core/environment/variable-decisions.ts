/* Decides which variables of a job may reach other machines (ADR 29). A missing decision costs time, but neither a result nor a secret. */
import type { WorkspaceManifest } from '../manifest.js';
import { listMentionedVariables } from '../named-variables.js';
import { isLocalVariable, selectJobVariables } from '../variables.js';
import { isHarmlessVariable } from './harmless-variables.js';

/** `omit`: all items run without the variable, also those on the submitter's machine. */
export type VariableDecision = 'send' | 'omit';
export type VariableDecisions = ReadonlyMap<string, VariableDecision>;

export type VariableJob = Pick<WorkspaceManifest, 'code' | 'shellText' | 'variables' | 'grants'>;

/** The variables that may not leave the machine. Each list is sorted. */
export interface PrivateVariables {
  readonly undecided: readonly string[];
  readonly omitted: readonly string[];
  /** The decision is `omit`, but the command names them. As in `rm -r $OUT/`, an empty value can do harm. */
  readonly needed: readonly string[];
}

/** `make NAME=VALUE` and `sbatch --export=NAME=VALUE` repeat the value in these variables. */
const repeatingNames = ['MAKEFLAGS', 'SLURM_EXPORT_ENV'];
const listAssigned = (value = ''): string[] => [...value.matchAll(/(?:^|[\s,])(\w+)[:+?]*=/g)].map(([, name]) => name!);

/** `others` is the decision for the variables that have none. */
export function findPrivateVariables(
  job: VariableJob,
  decisions: VariableDecisions,
  others?: VariableDecision,
): PrivateVariables {
  const variables = selectJobVariables(job);
  const names = Object.entries(variables)
    .filter(([name, value]) => !isHarmlessVariable(name, value) && !isLocalVariable(name))
    .flatMap(([name]) => (job.grants.variables.includes(name) ? [] : name))
    .sort();
  const select = (decision?: VariableDecision): string[] =>
    names.filter((name) => (decisions.get(name) ?? others) === decision);
  const refused = select('omit');
  const repeating = repeatingNames.filter(
    (name) =>
      !job.grants.variables.includes(name) && listAssigned(variables[name]).some((one) => refused.includes(one)),
  );
  const unsent = [...new Set([...refused, ...repeating])].sort();
  const mentioned = listMentionedVariables(job);
  return {
    undecided: select(undefined),
    omitted: unsent.filter((name) => !mentioned.includes(name)),
    needed: unsent.filter((name) => mentioned.includes(name)),
  };
}

/** Returns the decisions of an answer about these variables, or undefined unless it is `all`, `none` or a list of some of them. */
export function parseVariableAnswer(names: readonly string[], line = ''): VariableDecisions | undefined {
  const words = line.split(/[\s,]+/).filter(Boolean);
  const sent = new Map(Object.entries({ all: names, none: [] })).get(words.join()) ?? words;
  if (words.length === 0 || !sent.every((word) => names.includes(word))) return undefined;
  return new Map(names.map((name) => [name, sent.includes(name) ? 'send' : 'omit']));
}

/** Reads lines such as `send NAME`. The last line for a name counts. A wrong line decides nothing. */
export const parseDecisions = (text: string): VariableDecisions =>
  new Map(
    [...text.matchAll(/^[ \t]*(send|omit)[ \t]+(\S+)[ \t]*$/gm)].map(([, decision, name]) => [
      name!,
      decision as VariableDecision,
    ]),
  );

export const formatDecisions = (decisions: VariableDecisions): string =>
  [...decisions].map(([name, decision]) => (/\s/.test(name) ? '' : `${decision} ${name}\n`)).join('');
